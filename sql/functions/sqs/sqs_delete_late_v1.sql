-- sqs_delete_late_v1: decides about deletes whose ack was refused.
--
-- Parameters: p_queue  a stored name; the next three by receipt handle, aligned
--             p_completes  a message that nobody has received since is completed, although its
--                 lease has ended
-- Returns:    a row for each handle whose ordered message is completed by now, or whose job this
--             call has completed.
--             frees: a partition may have more to deliver.
-- Algorithm:  a handle names its offset, so no other message with the same transaction id is
--             completed.
--             A job partition or retry is left to job_ack_v1. The lease id is checked here, under
--             the row's lock.
-- Tables:     log_consumers (update), log_jobs (read), those of sqs_cursors_lock_v1 and job_ack_v1
-- Locks, in order: those of sqs_cursors_lock_v1, log_jobs FOR UPDATE ascending by key, those of
--             job_ack_v1
create or replace function queen.sqs_delete_late_v1(
    p_queue text, p_ids uuid[], p_offsets bigint[], p_workers text[], p_completes boolean
)
returns table (ordinal int, frees boolean)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_group constant text := '__QUEUE_MODE__';
    h record;
    v_cursor queen.log_consumers;
    v_job queen.log_jobs;
begin
    for h in
        select k.*,
               p_offsets[k.ordinal] as off,
               p_workers[k.ordinal] as worker,
               queen.job_offset_v1(p_ids[k.ordinal]) is null as ordered
        from queen.sqs_cursors_lock_v1(p_queue, p_ids, p_offsets) as k
    loop
        ordinal := h.ordinal;
        frees :=
            h.ordered
            or ((queen.options_in_force_v1(h.queue, c_group)).max_concurrency > 0) is true;
        v_job := queen.sqs_job_lock_v1(h.group_id, h.partition_id, h.off, h.worker);
        select * into v_cursor from queen.log_cursor_v1(h.partition_id, c_group);
        if p_completes and v_job.due_at is not null then
            perform
            from queen.job_ack_v1(
                h.partition_id, c_group, '', array[h.off], array[v_job.hash], '{completed}', null,
                null);
        elsif not h.ordered then
            continue;
        elsif h.off <= v_cursor.committed then
            continue when exists (
                    select
                    from queen.job_row_v1(h.group_id, h.partition_id, h.off) as j
                    where j.due_at < 'infinity'
                );
            frees := false;
        elsif p_completes
            and v_cursor.attempt_offset = h.off
            and coalesce(v_cursor.worker_id, v_cursor.released_worker) = h.worker
        then
            v_cursor.batch_end := h.off;
            perform queen.ack_release_v1(
                v_cursor, h.worker, h.off - 1, h.off, null, null, null, clock_timestamp(), '0');
        else
            continue;
        end if;
        return next;
    end loop;
end
$$;
