-- queue_size_v1: a queue's pending messages, as exactly as maxSize needs them, and never too few.
--
-- Parameters: p_enough  an upper bound will do if it is no higher than this
--             p_locked  the caller holds the queue's own lock of queue_limits_lock_v1
-- Algorithm:  see README.md. One statement reads a count or a bound together with the additions
--             that it includes, so each addition is either included or still to be found.
-- Tables:     those of queue_size_stored_v1, queue_additions_v1 and queue_size_count_v1 (read),
--             those of queue_size_store_v1
-- Locks:      those of queue_size_store_v1
create or replace function queen.queue_size_v1(
    p_queue_id uuid, p_enough bigint, p_locked boolean default false
)
returns bigint
language plpgsql
as $$
declare
    c_lifetime constant interval := '1 hour';
    c_longest_stall constant interval := '5 seconds';
    c_many_writers constant int := 8;
    c_spare constant int := 10;
    v_read record;
    v_size queen.queue_sizes;
    v_bound bigint; -- NULL = there is none
    v_now timestamptz;
begin
    -- 1. Read the bound. It decides if it leaves room, or may refuse.
    select stored.size, added.messages, added.writers, pg_current_snapshot() as snapshot
    into v_read
    from (
        select (
            select row(last.*)::queen.queue_sizes
            from queen.queue_size_stored_v1(p_queue_id) as last
        ) as size
        offset 0
    ) as stored
    cross join lateral queen.queue_additions_v1(p_queue_id, stored.size) as added;
    v_size := v_read.size;
    v_now := clock_timestamp();
    if v_now >= v_size.counted_at and v_now < v_size.expires_at then
        v_size.pushed := v_size.pushed + v_read.messages;
        v_bound := v_size.pending + v_size.pushed;
    else
        v_size.expires_at := v_now + c_lifetime;
    end if;
    if v_bound <= p_enough
        or (v_bound is not null
            and v_now < v_size.shared_until
            and v_size.pushed <= v_size.pending / 10)
    then
        if cardinality(v_read.writers) >= c_many_writers then
            perform queen.queue_size_store_v1(v_size, v_read.snapshot, v_read.writers);
        end if;
        return v_bound;
    end if;

    -- 2. Count.
    select counted.pending, counted.shared_for, added.writers, pg_current_snapshot() as snapshot
    into v_read
    from queen.queue_size_count_v1(p_queue_id) as counted,
         queen.queue_additions_v1(p_queue_id, v_size) as added;

    -- 3. Store the count. A small queue gains from that only if a writer leaves room for more.
    if v_read.shared_for > interval '0'
        or (p_locked and v_read.pending + c_spare <= p_enough)
        or cardinality(v_read.writers) >= c_many_writers
    then
        v_now := clock_timestamp();
        v_size.queue_id := p_queue_id;
        v_size.pending := v_read.pending;
        v_size.pushed := 0;
        v_size.full_since := case
            when v_read.pending <= p_enough then null
            when v_read.pending >= v_bound then coalesce(v_size.full_since, v_now)
            else v_now
        end;
        v_size.shared_until := v_now + greatest(
            v_read.shared_for,
            least(
                (v_now - coalesce(v_size.full_since, v_now)) / 2,
                10 * v_read.shared_for,
                c_longest_stall));
        perform queen.queue_size_store_v1(v_size, v_read.snapshot, v_read.writers);
    end if;
    return v_read.pending;
end
$$;
