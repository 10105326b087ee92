-- filter_copies_hold_v1: locks what the deletion of a partition's copies needs, without waiting.
--
-- Returns:    false if another call holds any of it
-- Algorithm:  a step of retention goes through the source's partitions in the order of their ids,
--             and a keeper or an ack through those of the copies. Waiting here would deadlock.
-- Tables:     log_consumers, those of the functions called (read)
-- Locks:      the partitions of the copies FOR NO KEY UPDATE, and the cursors of the filtered
--             groups and of their places FOR UPDATE, all SKIP LOCKED
create or replace function queen.filter_copies_hold_v1(p_partition_id uuid)
returns boolean
language plpgsql
as $$
begin
    return not exists (
        select
        from queen.filter_partitions_v1(p_partition_id) as copies
        where queen.log_partitions_lock_v1(array[copies.id], p_wait => false) = '{}'
           or exists (
               select
               from (
                   values (copies.id, copies.consumer_group),
                          (p_partition_id, queen.filter_place_v1(copies.consumer_group))
               ) as needed (id, consumer_group)
               cross join lateral queen.log_cursor_row_v1(needed.id, needed.consumer_group) as seen
               where not exists (
                   select
                   from queen.log_consumers consumer
                   where consumer.ctid = seen.place
                   for update skip locked
               )
           )
    );
end
$$;
