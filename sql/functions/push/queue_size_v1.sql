-- queue_size_v1: a queue's pending messages, as exactly as maxSize needs them, and never too few.
--
-- Parameters: p_enough  an upper bound will do if it is no higher than this
--             p_locked  the caller holds the queue's own lock of queue_limits_lock_v1
-- Algorithm:  see README.md. One statement reads a count or a bound together with the additions
--             that it includes, so each addition is either included or still to be found.
-- Tables:     those of queue_size_stored_v1, queue_additions_v1 and queue_size_count_v1 (read),
--             those of writes_are_older_v1 and queue_size_store_v1
-- Locks:      those of queue_size_store_v1
create or replace function queen.queue_size_v1(
    p_queue_id uuid, p_enough bigint, p_locked boolean default false
)
returns bigint
language plpgsql
as $$
declare
    c_lifetime constant interval := '1 hour';
    c_short_lifetime constant interval := '1 second';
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
        if v_size.limited_at is not null then
            if not queen.writes_are_older_v1(v_size.limited_at + c_short_lifetime) then
                v_size.limited_at := null;
            end if;
        end if;
        v_size.expires_at := v_now
            + case when v_size.limited_at is null then c_lifetime else c_short_lifetime end;
        v_size.unseen_from := null; -- so the count takes all additions, also any that a restore hid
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
    --    But a void count must go: one from another cluster would look valid later.
    if v_read.shared_for > interval '0'
        or (p_locked and v_read.pending + c_spare <= p_enough)
        or cardinality(v_read.writers) >= c_many_writers
        or (v_bound is null and v_size.counted_at is not null)
    then
        v_size.queue_id := p_queue_id;
        v_size.pending := v_read.pending;
        v_size.pushed := 0;
        v_size.shared_until := clock_timestamp() + v_read.shared_for;
        perform queen.queue_size_store_v1(v_size, v_read.snapshot, v_read.writers);
    end if;
    return v_read.pending;
end
$$;
