-- job_width_v1: log_pop_autopilot_v1 for a job cursor: how many jobs each claim gets.
--
-- Parameters: p_ready, p_oldest  the jobs that were never handed out, and when the first was pushed
--             p_claims           of this call
-- Returns:    leases  the cursor's job_leases, without those that no longer matter
-- Algorithm:  the lower of a consumer's share of the ready jobs, and twice the lease that ended
--             last, but no more than batch_seconds_v1 of work at its pace. A lease has ended when
--             none of its jobs still runs.
--             It counts only if the oldest ready job already waited, so a group that has caught up
--             starts with one job.
-- Tables:     log_jobs (read)
-- Locks:      the caller holds the cursor
create or replace function queen.job_width_v1(
    p_cursor queen.log_consumers,
    p_group_id bigint,
    p_now timestamptz,
    p_ready bigint,
    p_oldest timestamptz,
    p_claims int,
    p_lease_seconds int,
    out width int,
    out leases queen.job_lease[]
)
language plpgsql
as $$
declare
    c_widest constant int := 1000;
    v_seen record;
    v_last queen.job_lease;
begin
    with known as materialized (
        select l.*,
               not l.done
               and (
                   select true
                   from queen.log_jobs j
                   where j.group_id = p_group_id
                     and j.partition_id = p_cursor.partition_id
                     and j."offset" between l.head and l.head + l.jobs - 1
                     and (j.leased_at = l.leased_at and j.due_at >= p_now) is true
                   order by j."offset" desc
                   limit 1
               ) is true as runs
        from unnest(p_cursor.job_leases) as l
    )
    select array(
               select row(k.leased_at, k.head, k.jobs, false)::queen.job_lease
               from known k
               where k.runs
           ) as running,
           (
               select row(k.leased_at, k.head, k.jobs, true)::queen.job_lease
               from known k
               where not k.runs
               order by k.done, k.leased_at desc
               limit 1
           ) as last
    into v_seen;
    v_last := v_seen.last;
    width := greatest(
        1,
        least(
            c_widest,
            p_ready / (cardinality(v_seen.running) + p_claims),
            case
                when v_last.leased_at >= p_oldest and v_last.leased_at < p_now
                    then ceil(
                        v_last.jobs
                            * least(
                                2,
                                queen.batch_seconds_v1(p_lease_seconds)
                                    / extract(epoch from p_now - v_last.leased_at)))
                else 1
            end));
    leases := v_seen.running || array_remove(array[v_last], null);
end
$$;
