-- missed_jobs_note_v1: records the groups that could have taken the jobs that a short age limit has just deleted.
--
-- Tables:     missed_jobs (insert, update), queues, those of log_cursors_v1 and group_room_v1 (read)
-- Locks:      the missed_jobs rows; the caller holds the advisory lock of log_retention_expired_v1
create or replace function queen.missed_jobs_note_v1(p_queue_id uuid, p_partition_id uuid)
returns void
language plpgsql
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    c_queue constant queen.queues := (select q from queen.queues q where q.id = p_queue_id);
    c_ready_for constant interval := queen.job_age_limit_v1(c_queue)
        - make_interval(secs => greatest(c_queue.delayed_processing, c_queue.window_buffer));
begin
    if (c_ready_for between interval '1 s' and queen.missed_jobs_window_v1()
        and queen.queue_has_jobs_v1(c_queue)) is not true then
        return;
    end if;
    insert into queen.missed_jobs as m (queue_id, group_id, ready_at, deleted_at)
    select p_queue_id, coalesce(c.group_id, 0), c_now - c_ready_for, c_now
    from queen.log_partition_v1(p_partition_id) as p
    left join lateral queen.log_cursors_v1(row(p.*)) as c on true
    where greatest(c.committed, (c.cursor).batch_end, -1) < p.log_start - 1
      and (queen.group_room_v1(c_queue, c.consumer_group, c_now)).limited_until is null
    on conflict (queue_id, group_id) do update
    set ready_at = case when m.deleted_at > c_now - queen.missed_jobs_window_v1() then m.ready_at
                        else excluded.ready_at end,
        deleted_at = c_now;
end
$$;
