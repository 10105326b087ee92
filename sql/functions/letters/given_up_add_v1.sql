-- given_up_add_v1: notes that an ordered cursor has given messages up, and that no dead letter
-- shows this. Otherwise they would read as completed.
--
-- Algorithm:  offsets that the cursor will deliver again, or that are deleted, are left out. Only
--             the last c_most_ranges are kept, because every claim and ack copies the row.
-- Tables:     log_consumers (update), log_partitions (read)
-- Locks:      log_consumers FOR UPDATE SKIP LOCKED: never waits, so a purge can miss a busy cursor
create or replace function queen.given_up_add_v1(
    p_partition_id uuid, p_group text, p_offsets bigint[]
)
returns void
language plpgsql
as $$
declare
    c_most_ranges constant int := 32;
    v_cursor record;
    v_added int8multirange;
begin
    select consumer.ctid as place, consumer.committed, consumer.set_aside, consumer.given_up
    into v_cursor
    from queen.log_consumers consumer
    where consumer.ctid = (select place from queen.log_cursor_row_v1(p_partition_id, p_group))
    for update skip locked;
    select range_agg(int8range(given, given, '[]'))
    into v_added
    from queen.log_partition_v1(p_partition_id) as part, unnest(p_offsets) as given
    where given >= part.log_start and (given <= v_cursor.committed or v_cursor.set_aside @> given);
    if v_added is null then
        return;
    end if;
    update queen.log_consumers consumer
    set given_up = (
        select range_agg(kept.span)
        from (
            select span
            from unnest(coalesce(v_cursor.given_up, '{}') + v_added) as span
            order by span desc
            limit c_most_ranges
        ) as kept
    )
    where consumer.ctid = v_cursor.place;
end
$$;
