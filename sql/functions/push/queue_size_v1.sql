-- queue_size_v1: a queue's pending messages, as exactly as maxSize needs them.
--
-- Parameters: p_enough  an upper bound will do if it is no higher than this
-- Algorithm:  a count reads every open row of log_jobs, so it is stored if there are many. Together with what was pushed since, it is
--             an upper bound. Whatever else adds work deletes it (log_work_add_v1), and its age covers a race with that.
--             A bound that would refuse is used too, for about ten times as long as the count takes.
-- Tables:     queue_sizes (insert, delete), log_partitions, those of queue_load_v1 (read)
-- Locks:      to store a count, the queue's lock of queue_limits_lock_v1 (tried); its row of queue_sizes SKIP LOCKED
create or replace function queen.queue_size_v1(p_queue_id uuid, p_enough bigint)
returns bigint
language plpgsql
as $$
declare
    c_many constant int := 1000;
    v_size queen.queue_sizes;
    v_pushed bigint;
    v_load record;
begin
    select * into v_size from queen.queue_sizes s
    where s.queue_id = p_queue_id and clock_timestamp() between s.counted_at and s.counted_at + interval '5 minutes';
    if found then
        select coalesce(i.pushed, 0) - v_size.pushed + (select coalesce(sum(p.last_offset + 1 - coalesce(p.first_offset, 0)), 0)
                                                        from queen.log_active_v1(p_queue_id) as a, queen.log_partition_v1(a.id) as p)
        into v_pushed from queen.queue_idle_v1(p_queue_id) as i;
        if v_pushed >= 0 and (v_size.pending + v_pushed <= p_enough or clock_timestamp() < v_size.shared_until) then
            return v_size.pending + v_pushed;
        end if;
    end if;
    select l.pending, l.pushed, l.open into v_load from queen.queue_load_v1(array[p_queue_id]) as l;
    if found and v_load.open >= c_many and pg_try_advisory_xact_lock(hashtextextended('queen.limit/' || p_queue_id, 42)) then
        perform queen.queue_size_forget_v1(p_queue_id);
        insert into queen.queue_sizes
        select p_queue_id, v_load.pending, v_load.pushed, clock_timestamp(), clock_timestamp() + v_load.open * interval '5 microseconds'
        where not exists (select from queen.queue_sizes s where s.queue_id = p_queue_id)
        on conflict do nothing;
    end if;
    return coalesce(v_load.pending, 0);
end
$$;
