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
        -- 1. Lock the jobs' rows in key order, and choose the lease of each ack.
        with jobs as materialized (
            select named.*,
                   case
                       when named.worker <> '' or p_leases = '{}' then named.worker
                       when locked.holder = any (p_leases) then locked.holder
                       else coalesce(nullif(p_leases[1], ''), 'none')
                   end as lease
            from (
                select ack.ord,
                       queen.job_partition_v1(ack.id) as id,
                       ack.name, ack.worker, ack.hashes, ack.statuses, ack.errors,
                       log_groups.id as group_id,
                       queen.job_offset_v1(ack.id) as off
                from unnest(p_acks) as ack (ord, id, name)
                left join lateral queen.log_catalog_v1(queen.job_partition_v1(ack.id)) as catalog
                    on true
                left join queen.log_groups
                    on log_groups.queue_id = catalog.queue_id
                        and log_groups.consumer_group = ack.name
                where queen.job_offset_v1(ack.id) is not null
                order by log_groups.id, catalog.id, off
            ) as named
            left join lateral (
                select log_jobs.worker_id collate "default" as holder
                from queen.log_jobs
                where log_jobs.group_id = named.group_id
                  and log_jobs.partition_id = named.id
                  and log_jobs."offset" = named.off
                limit 1
                for update
            ) as locked on true
        )
        -- 2. Gather the acks of each cursor and lease in aligned arrays.
        select jobs.id, jobs.name, jobs.lease,
               array_agg(jobs.ord) as places,
               array_agg(jobs.off) as offsets,
               array_agg(item.hash) as hashes,
               array_agg(item.status) as statuses,
               array_agg(jobs.errors ->> encode(item.hash, 'hex')) as errors,
               array_agg(
                   round(
                       1000 * (jobs.errors -> 'delays' -> encode(item.hash, 'hex'))::numeric
                   )::bigint) as delays,
               array_agg(
                   decode(
                       jobs.errors -> 'results' ->> encode(item.hash, 'hex'), 'base64')) as results,
               array_agg(
                   queen.ack_is_unstarted_v1(
                       jobs.errors, encode(item.hash, 'hex'), item.status)) as unstarted
        from jobs
        cross join lateral (
            select substr(jobs.hashes, 16 * item_number - 15, 16) as hash,
                   queen.ack_status_word_v1(substr(jobs.statuses, item_number, 1)) as status
            from generate_series(1, length(jobs.statuses)) as item_number
        ) as item
        group by jobs.id, jobs.name, jobs.lease
    loop
        -- 3. Ack the jobs of this lease.
        v_outcomes := array(
            select acked.outcome
            from queen.job_ack_v1(
                v_lease.id, v_lease.name, v_lease.lease, v_lease.offsets, v_lease.hashes,
                v_lease.statuses, v_lease.errors, v_lease.delays, v_lease.results,
                v_lease.unstarted) as acked
            order by acked.ordinal
        );

        -- 4. Raise QT002 if an ack was refused. Otherwise file the dead letters.
        missing := null;
        if 'completed' <> any (v_outcomes) then
            select min(array[item.place::text, item.outcome, encode(item.hash, 'hex')])
                       filter (
                           where item.outcome in ('unknown', 'invalid', 'unresolved')
                              or (v_lease.lease <> ''
                                  and (item.outcome = 'stale'
                                       or (item.outcome in ('noop', 'repeat', 'dead')
                                           and not p_only_acks)))) as refused,
                   jsonb_agg(
                       distinct jsonb_build_object(
                           'place', item.place,
                           'off', item.off,
                           'hash', encode(item.hash, 'hex')))
                       filter (where item.outcome = 'dying') as letters
            into v_found
            from unnest(v_lease.places, v_lease.offsets, v_lease.hashes, v_outcomes)
                as item (place, off, hash, outcome);
            if v_found.refused is not null then
                perform queen.transaction_ack_refuse_v1(
                    v_found.refused[1]::int, v_found.refused[2], to_jsonb(v_found.refused[3]));
            elsif v_found.letters is not null then
                missing := queen.transaction_letters_v2(
                    p_place => null, p_partition_id => v_lease.id, p_group => v_lease.name,
                    p_worker => v_lease.lease, p_letters => v_found.letters,
                    p_snapshots => p_snapshots);
            end if;
        end if;

        -- 5. Return a row for each job. Only the first carries the missing snapshots.
        for place, released, dead in
            select item.place,
                   bool_or(item.outcome not in ('ignored', 'stale')),
                   coalesce(
                       jsonb_agg(encode(item.hash, 'hex'))
                           filter (where item.outcome in ('dying', 'dead')),
                       '[]')
            from unnest(v_lease.places, v_lease.hashes, v_outcomes) as item (place, hash, outcome)
            group by item.place
        loop
            return next;
            missing := null;
        end loop;
    end loop;
end
$$;
