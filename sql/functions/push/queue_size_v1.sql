-- queue_size_v1: a queue's pending messages, as exactly as maxSize needs them.
--
-- Parameters: p_enough  an upper bound will do if it is no higher than this
--             p_locked  the caller holds the queue's own lock of queue_limits_lock_v1
-- Algorithm:  a stored count, together with what was pushed since, is an upper bound. Whatever else
--             adds work, or removes partitions, deletes the count (queue_size_forget_v1), and its
--             age covers a race with that.
--             What only reading queues or absent groups have yet to get does not count. Their
--             queues are counted each time, because the bound would read that backlog.
--             With p_locked, a count is stored for a second if it leaves room for further pushes.
--             A count that has read many open rows of log_jobs is always stored, and for five
--             minutes. Its bound may also refuse, for about ten times as long as the count takes.
-- Tables:     queue_sizes (insert, delete), those of queue_listed_size_v1, queue_pushed_v1 and
--             queue_load_v1 (read)
-- Locks:      to store a count, the queue's lock of queue_limits_lock_v1 (tried); its row of
--             queue_sizes SKIP LOCKED
create or replace function queen.queue_size_v1(
    p_queue_id uuid, p_enough bigint, p_locked boolean default false
)
returns bigint
language plpgsql
as $$
declare
    c_many constant int := 1000;
    c_spare constant int := 10;
    c_listed constant bigint := queen.queue_listed_size_v1(p_queue_id);
    v_size record;
    v_load record;
    v_now timestamptz;
begin
    if c_listed is not null then
        return c_listed;
    end if;
    select s.pending, n.pushed - s.pushed as added, s.counted_at, s.shared_until
    into v_size
    from queen.queue_size_stored_v1(p_queue_id) as s, queen.queue_pushed_v1(p_queue_id) as n;
    v_now := clock_timestamp();
    if found
        and v_size.added >= 0
        and v_now >= v_size.counted_at
        and (v_size.shared_until <> v_size.counted_at
             or v_now < v_size.counted_at + interval '1 second')
        and (v_size.pending + v_size.added <= p_enough or v_now < v_size.shared_until)
    then
        return v_size.pending + v_size.added;
    end if;
    select l.pending, l.pushed, l.open
    into v_load
    from queen.queue_load_v1(array[p_queue_id]) as l;
    if found
        and (v_load.open >= c_many or (p_locked and v_load.pending + c_spare <= p_enough))
        and pg_try_advisory_xact_lock(hashtextextended('queen.limit/' || p_queue_id, 42))
    then
        perform queen.queue_size_forget_v1(p_queue_id);
        v_now := clock_timestamp();
        insert into queen.queue_sizes
        select p_queue_id, v_load.pending, v_load.pushed, v_now,
               v_now
                   + case when v_load.open >= c_many then v_load.open else 0 end
                       * interval '5 microseconds'
        where not exists (select from queen.queue_size_stored_v1(p_queue_id))
        on conflict
        do nothing;
    end if;
    return coalesce(v_load.pending, 0);
end
$$;
