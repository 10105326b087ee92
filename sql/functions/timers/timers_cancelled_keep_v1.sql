-- timers_cancelled_keep_v1: keeps cancelled timers for reports, if they are jobs.
--
-- Parameters: p_timers  the rows that the caller has deleted
-- Tables:     cancelled_timers (insert), queues, those of queue_has_jobs_v1 (read)
-- Locks:      their queues KEY SHARE, so the caller must lock no timer afterwards
create or replace function queen.timers_cancelled_keep_v1(p_timers queen.log_timers[])
returns void
language plpgsql strict
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    v_name text;
    v_queue queen.queues;
begin
    for v_name in select distinct timer.queue from unnest(p_timers) as timer order by 1 loop
        select * into v_queue from queen.queues where queues.name = v_name collate "default";
        continue when not found or not queen.queue_has_jobs_v1(v_queue);
        perform from queen.queues where queues.id = v_queue.id for key share;
        continue when not found; -- it was deleted meanwhile
        insert into queen.cancelled_timers (
            queue_id, message_id, hash, partition, blob, created_at, cancelled_at, kept_until)
        select v_queue.id, timer.message_id, timer.hash, timer.partition, timer.blob,
               timer.created_at, c_now, c_now + queen.job_cancel_kept_v1(v_queue)
        from unnest(p_timers) as timer
        where timer.queue = v_name collate "C"
        on conflict
        do nothing;
    end loop;
end
$$;
