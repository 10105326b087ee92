-- job_transaction_acks_v2: log_transaction_acks_v2 for the jobs among its acks.
--
-- Parameters: as of log_transaction_acks_v2
-- Returns:    a row for each job, by its place: released and dead as in that answer.
--             missing  in one row for each lease: the result of transaction_letters_v2
-- Raises:     QT002
-- Algorithm:  an ack needs its own lease id, or else one that the request names. The jobs of one
--             lease are one call of job_ack_v1.
-- Tables:     log_jobs, log_groups, log_catalog (read), those of job_ack_v1 and
--             transaction_letters_v2
-- Locks:      their rows FOR UPDATE ascending by key; the caller holds the cursors of the nacks
create or replace function queen.job_transaction_acks_v2(
    p_leases text[],
    p_acks queen.cursor_acks[],
    p_snapshots queen.letter_snapshot[],
    p_only_acks boolean
)
returns table (place int, released boolean, dead jsonb, missing jsonb)
language plpgsql
as $$
#variable_conflict use_column
declare
    v_lease record;
    v_outcomes text[];
    v_found record;
begin
    for v_lease in
        with jobs as materialized (
            select u.*,
                   case
                       when u.worker <> '' or p_leases = '{}' then u.worker
                       when j.holder = any (p_leases) then j.holder
                       else coalesce(nullif(p_leases[1], ''), 'none')
                   end as lease
            from (
                select x.ord,
                       queen.job_partition_v1(x.id) as id,
                       x.name, x.worker, x.hashes, x.statuses, x.errors,
                       g.id as group_id,
                       queen.job_offset_v1(x.id) as off
                from unnest(p_acks) as x (ord, id, name)
                left join lateral queen.log_catalog_v1(queen.job_partition_v1(x.id)) as k on true
                left join queen.log_groups g
                    on g.queue_id = k.queue_id and g.consumer_group = x.name
                where queen.job_offset_v1(x.id) is not null
                order by g.id, k.id, off
            ) as u
            left join lateral (
                select x.worker_id collate "default" as holder
                from queen.log_jobs x
                where x.group_id = u.group_id and x.partition_id = u.id and x."offset" = u.off
                limit 1
                for update
            ) as j on true
        )
        select j.id, j.name, j.lease,
               array_agg(j.ord) as places,
               array_agg(j.off) as offsets,
               array_agg(a.hash) as hashes,
               array_agg(a.status) as statuses,
               array_agg(j.errors ->> encode(a.hash, 'hex')) as errors,
               array_agg(
                   round(
                       1000
                           * (j.errors -> 'delays' -> encode(a.hash,
                              'hex'))::numeric)::bigint) as delays,
               array_agg(
                   decode(j.errors -> 'results' ->> encode(a.hash, 'hex'), 'base64')) as results,
               array_agg(
                   queen.ack_is_unstarted_v1(
                       j.errors, encode(a.hash, 'hex'), a.status)) as unstarted
        from jobs j
        cross join lateral (
            select substr(j.hashes, 16 * n - 15, 16) as hash,
                   queen.ack_status_word_v1(substr(j.statuses, n, 1)) as status
            from generate_series(1, length(j.statuses)) as n
        ) as a
        group by j.id, j.name, j.lease
    loop
        v_outcomes := array(
            select a.outcome
            from queen.job_ack_v1(
                v_lease.id, v_lease.name, v_lease.lease, v_lease.offsets, v_lease.hashes,
                v_lease.statuses, v_lease.errors, v_lease.delays, v_lease.results,
                v_lease.unstarted) as a
            order by a.ordinal
        );
        missing := null;
        if 'completed' <> any (v_outcomes) then
            select min(array[u.place::text, u.outcome, encode(u.hash, 'hex')])
                       filter (
                           where u.outcome in ('unknown', 'invalid', 'unresolved')
                             or (v_lease.lease <> ''
                                 and (u.outcome = 'stale'
                                      or (u.outcome in ('noop', 'repeat', 'dead')
                                          and not p_only_acks)))) as refused,
                   jsonb_agg(
                       distinct jsonb_build_object(
                           'place', u.place,
                           'off', u.off,
                           'hash', encode(u.hash, 'hex')))
                       filter (where u.outcome = 'dying') as letters
            into v_found
            from unnest(v_lease.places, v_lease.offsets, v_lease.hashes, v_outcomes) as u (
                place, off, hash, outcome);
            if v_found.refused is not null then
                perform queen.transaction_ack_refuse_v1(
                    v_found.refused[1]::int, v_found.refused[2], to_jsonb(v_found.refused[3]));
            elsif v_found.letters is not null then
                missing := queen.transaction_letters_v2(
                    null, v_lease.id, v_lease.name, v_lease.lease, v_found.letters, p_snapshots);
            end if;
        end if;
        for place, released, dead in
            select u.place,
                   bool_or(u.outcome not in ('ignored', 'stale')),
                   coalesce(
                       jsonb_agg(encode(u.hash, 'hex'))
                           filter (where u.outcome in ('dying', 'dead')),
                       '[]')
            from unnest(v_lease.places, v_lease.hashes, v_outcomes) as u (place, hash, outcome)
            group by u.place
        loop
            return next;
            missing := null;
        end loop;
    end loop;
end
$$;
