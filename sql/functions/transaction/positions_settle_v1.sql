-- positions_settle_v1: applies the positions that directly follow a leased job. To its consumer,
-- that job is a partition of its own.
--
-- Parameters: p_leases  the lease ids that the transaction names
-- Returns:    the other positions
-- Raises:     QT006 with gaps of log_hash_gap_v1 as DETAIL, if a job's record would lack its id
-- Algorithm:  the job's lease must be live, or one of p_leases.
--             The position then completes the jobs up to it that this lease still holds. Moving the
--             cursor would repeat those of other consumers.
--             Leases count as of the statement's start, so one that transaction_lock_v1 has found
--             live is live here too.
-- Tables:     queues, log_groups, log_catalog, log_jobs (read), those of log_hash_gap_v1,
--             log_txns_between_v1 and job_ack_v1
-- Locks:      those of job_ack_v1; the caller holds the cursors
create or replace function queen.positions_settle_v1(
    p_positions jsonb, p_leases text[]
)
returns jsonb
language plpgsql
as $$
declare
    c_now constant timestamptz := statement_timestamp();
    v_lease record;
    v_jobs record;
    v_settled bigint[] := '{}';
begin
    for v_lease in
        select j.partition_id, g.consumer_group, j.worker_id collate "default", q.job_history,
               max(j."offset") as upto,
               array_agg(e.ord) as places
        from jsonb_array_elements(p_positions) with ordinality as e (entry, ord)
        cross join lateral (
            select x.id, x.job_history
            from queen.queues x
            where x.name = e.entry ->> 'queue'
            limit 1
        ) as q
        cross join lateral queen.log_catalog_named_v1(q.id, queen.job_partition_name_v1()) as k
        cross join lateral queen.log_group_v1(q.id, e.entry ->> 'group') as g
        cross join lateral queen.job_row_v1(g.id, k.id, (e.entry ->> 'offset')::bigint - 1) as j
        where e.entry ->> 'partition' = 'Default'
          and j.leased_at is not null
          and (j.worker_id = any (p_leases) or j.due_at >= c_now)
        group by 1, 2, 3, 4
    loop
        select array_agg(j."offset") as offsets,
               array_agg(case
                   when j.hash is null then (
                       select t.hash
                       from queen.log_txns_between_v1(j.partition_id, j."offset", j."offset") as t)
               end) as hashes,
               array_agg('completed'::text) as statuses,
               jsonb_agg(distinct purged.gap) filter (where purged.gap is not null) as gaps
        into v_jobs
        from queen.jobs_leased_v1(v_lease.worker_id) as j
        left join lateral (
            -- Each gap is cut to the job's own segment, so that none overlap.
            select jsonb_set(wide, '{last}', wide -> 'first') as gap
            from queen.log_hash_gap_v1(j.partition_id, j."offset", j."offset", j."offset") as wide
            where j.hash is null and v_lease.job_history
            offset 0
        ) as purged on true
        where j.partition_id = v_lease.partition_id
          and j."offset" <= v_lease.upto
          and j.due_at >= c_now;
        if v_jobs.gaps is not null then
            raise exception 'purged hashes' using errcode = 'QT006', detail = v_jobs.gaps::text;
        elsif v_jobs.offsets is not null then
            perform queen.job_ack_v1(
                v_lease.partition_id, v_lease.consumer_group, '', v_jobs.offsets, v_jobs.hashes,
                v_jobs.statuses, null, null);
        end if;
        v_settled := v_settled || v_lease.places;
    end loop;
    return (
        select jsonb_agg(e.entry order by e.ord)
        from jsonb_array_elements(p_positions) with ordinality as e (entry, ord)
        where e.ord <> all (v_settled)
    );
end
$$;
