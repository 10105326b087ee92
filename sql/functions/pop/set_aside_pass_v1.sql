-- set_aside_pass_v1: moves cursors past the messages that were set aside ahead of them, once those
-- are next.
--
-- Parameters: aligned: the cursors
-- Algorithm:  it also forgets the offsets that an ack, a clear or retention has passed meanwhile.
-- Tables:     log_consumers (update), log_partitions (read)
-- Locks:      log_consumers FOR UPDATE SKIP LOCKED: never waits
create or replace function queen.set_aside_pass_v1(p_partition_ids uuid[], p_groups text[])
returns void
language plpgsql
as $$
declare
    v_now constant timestamptz := clock_timestamp();
begin
    update queen.log_consumers consumer
    set committed = case when gap.size > 0 then due.head + gap.size - 1 else consumer.committed end,
        total_consumed = consumer.total_consumed + gap.size,
        consumption = queen.cursor_consumption_v1(row(consumer.*), v_now, gap.size),
        set_aside = nullif(
            consumer.set_aside * int8multirange(int8range(due.head + gap.size, null)), '{}'),
        last_change = nextval('queen.log_cursor_changes'),
        shelved = queen.log_unshelve_v1(row(consumer.*))
    from unnest(p_partition_ids, p_groups) as named (id, name)
    cross join lateral queen.log_partition_v1(named.id) as stored
    cross join lateral queen.log_cursor_row_v1(named.id, named.name) as cursor_row
    cross join lateral (
        select candidate.ctid as place, candidate.set_aside,
               greatest(candidate.committed + 1, stored.log_start) as head
        from queen.log_consumers candidate
        where candidate.ctid = cursor_row.place
          and lower(candidate.set_aside) <= greatest(candidate.committed + 1, stored.log_start)
          and not queen.lease_is_live_v1(candidate, v_now)
        for update skip locked
    ) as due
    cross join lateral (
        select coalesce(max(upper(span)) - due.head, 0) as size
        from unnest(due.set_aside) as span
        where span @> due.head
    ) as gap
    where consumer.ctid = due.place;
end
$$;
