-- duplicate_step_note_v1: notes on a delivered message that its transaction was a duplicate.
--
-- Parameters: p_id, p_group, p_hashes  the acks of one cursor or job
--             p_leases  the transaction's lease ids; empty = any lease
-- Returns:    whether one of the messages is still open. The repeat of a committed step finds none.
-- Tables:     log_consumers, log_jobs (update), log_catalog, log_groups, log_txns (read)
-- Locks:      the cursor or the message's row FOR NO KEY UPDATE SKIP LOCKED: never waits.
create or replace function queen.duplicate_step_note_v1(
    p_id uuid, p_group text, p_hashes bytea[], p_leases text[]
)
returns boolean
language plpgsql
as $$
declare
    c_partition_id constant uuid := queen.job_partition_v1(p_id);
    v_cursor queen.log_consumers;
    v_job queen.log_jobs;
    v_offset bigint;
begin
    select * into v_cursor from queen.log_cursor_v1(c_partition_id, p_group);

    -- A job or a retry keeps its last error in its row.
    if queen.lease_is_retry_v1(v_cursor) then
        select *
        into v_job
        from queen.jobs_leased_v1(v_cursor.worker_id) as retry
        where retry.hash = any (p_hashes);
    elsif c_partition_id <> p_id then
        select job.*
        into v_job
        from queen.log_catalog_v1(c_partition_id) as partition,
             queen.job_row_v1(
                 queen.log_group_id_v1(partition.queue_id, p_group),
                 c_partition_id, queen.job_offset_v1(p_id)) as job;
    end if;
    if v_job.leased_at is not null and (p_leases = '{}' or v_job.worker_id = any (p_leases)) then
        update queen.log_jobs
        set last_error = queen.duplicate_step_error_v1()
        where ctid = (
                  select job.ctid
                  from queen.log_jobs as job
                  where job.group_id = v_job.group_id
                    and job.partition_id = c_partition_id
                    and job."offset" = v_job."offset"
                    and (job.leased_at is not null) is true
                  limit 1
                  for no key update skip locked
              );
        return true;
    end if;

    -- Any other message is looked for in the open part of the batch.
    select min(open.found)
    into v_offset
    from queen.log_txn_find_v1(
        c_partition_id, p_hashes, v_cursor.committed + 1, v_cursor.batch_end, null) as open
    where v_cursor.batch_end > v_cursor.committed
      and (p_leases = '{}' or v_cursor.worker_id = any (p_leases));
    if v_offset is null then
        return false;
    end if;
    update queen.log_consumers
    set last_error = row(v_offset, clock_timestamp(), queen.duplicate_step_error_v1())
    where ctid = (
              select cursor.ctid
              from queen.log_consumers as cursor
              where cursor.ctid
                        = (select place from queen.log_cursor_row_v1(c_partition_id, p_group))
                and cursor.committed < v_offset
              for no key update skip locked
          );
    return true;
end
$$;
