-- job_latest_v1: the offset of the latest job with a transaction id, if an entry of the history
-- spares the search through all finished jobs.
--
-- Parameters: p_group  of job_group_v1
--             p_partition_id  the job partition
--             p_txn, p_hash  the id and its hash
-- Returns:    NULL if there is no such entry, or the hashes are purged. The caller has looked for a
--             running job.
-- Algorithm:  a later job with that id has no entry. So it has a row or a dead letter, a seek has
--             skipped it, or it lies ahead of the cursor. autoAck leaves no trace, so the last 100
--             passed jobs are searched too. Without a history, all are.
-- Tables:     job_attempts, log_jobs, log_dlq, queues, those of job_position_v1 and job_search_v1
--             (read)
-- Locks:      none
create or replace function queen.job_latest_v1(
    p_group queen.log_groups, p_partition_id uuid, p_txn bytea, p_hash bytea
)
returns bigint
language plpgsql stable
as $$
declare
    c_entry constant bigint := (
        select max(a."offset" + 0)
        from queen.job_attempts a
        where a.hash = queen.job_attempt_hash_v1(p_hash) and (a.group_id = p_group.id) is true
    );
    v_at record := queen.job_position_v1(p_group, p_partition_id, now());
    v_known bigint;
    v_from bigint := 0;
begin
    if (c_entry >= v_at.first) is not true then
        return null;
    end if;
    v_known := greatest(
        c_entry,
        (
            select max(j."offset" + 0)
            from queen.jobs_returned_v1(p_group.id, p_hash) as j
            where (j.partition_id = p_partition_id and j."offset" <= v_at.last) is true
        ),
        (
            select max(d."offset")
            from queen.dlq_of_address_v1(p_partition_id, p_txn) as l,
                 lateral (select * from queen.log_dlq x where x.id = l.id limit 1) as d
        ));
    if (select q.job_history from queen.queues q where q.id = p_group.queue_id)
        and queen.job_cursor_is_v1(p_partition_id, p_group.consumer_group)
    then
        v_from := v_at.committed - 100;
    end if;
    return (
        select max(
            queen.job_search_v1(
                p_partition_id, p_hash, greatest(lower(r), v_known),
                least(upper(r) - 1, v_at.last)))
        from unnest(
            coalesce((v_at.cursor).skips, '{}')
                + int8multirange(int8range(v_known, v_known + 1), int8range(v_from, null))) as r
    );
end
$$;
