-- set_aside_pass_v1: moves cursors past the messages that were set aside ahead of them, once those
-- are next.
--
-- Parameters: aligned: the cursors
-- Algorithm:  it also forgets the offsets that an ack, a clear or retention has passed meanwhile.
-- Tables:     log_consumers (update), log_partitions, log_segments (read)
-- Locks:      log_consumers FOR UPDATE SKIP LOCKED: never waits
create or replace function queen.set_aside_pass_v1(p_partition_ids uuid[], p_groups text[])
returns void
language plpgsql
as $$
declare
    v_now constant timestamptz := clock_timestamp();
begin
    -- Most callers have no such cursor, and this starts much sooner than the update.
    if (
        select true
        from unnest(p_partition_ids, p_groups) as named (id, name),
             queen.log_cursor_v1(named.id, named.name) as consumer
        where consumer.set_aside is not null
        limit 1
    ) is null
    then
        return;
    end if;
    update queen.log_consumers consumer
    set committed = coalesce(run.last, consumer.committed),
        total_consumed = consumer.total_consumed + coalesce(run.last - due.head + 1, 0),
        consumption = queen.cursor_consumption_v1(
            row(consumer.*), v_now, coalesce(run.last - due.head + 1, 0)),
        set_aside = queen.set_aside_above_v1(consumer.set_aside, coalesce(run.last, due.head)),
        last_change = nextval('queen.log_cursor_changes'),
        shelved = queen.log_unshelve_v1(row(consumer.*))
    from unnest(p_partition_ids, p_groups) as named (id, name)
    cross join lateral queen.log_partition_v1(named.id) as stored
    cross join lateral queen.log_cursor_row_v1(named.id, named.name) as cursor_row
    cross join lateral (
        select candidate.ctid as place, candidate.set_aside, unread.head
        from queen.log_consumers candidate
        left join lateral queen.log_head_v1(named.id, candidate.committed + 1) as segment on true
        cross join lateral (
            select greatest(candidate.committed + 1, stored.log_start, segment.base_offset) as head
        ) as unread
        where candidate.ctid = cursor_row.place
          and lower(candidate.set_aside) <= unread.head
          and not queen.lease_is_live_v1(candidate, v_now)
        for update of candidate skip locked
    ) as due
    cross join lateral queen.set_aside_end_v1(due.set_aside, due.head) as run (last)
    where consumer.ctid = due.place;
end
$$;
