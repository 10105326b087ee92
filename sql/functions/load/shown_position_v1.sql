-- shown_position_v1: message_shown_v1 for a report, which knows the serving queue. So the plain
-- groups cost no look-up.
--
-- Parameters: p_offset  NULL = only the partition is wanted
-- Returns:    one row
-- Tables:     for a hidden queue, those of message_shown_v1 (read)
-- Locks:      none
create or replace function queen.shown_position_v1(
    p_serving queen.queues, p_partition_id uuid, p_offset bigint default null
)
returns table (partition_id uuid, "offset" bigint)
language sql stable
as $$
    select case
               when p_serving.filter_of is null then p_partition_id
               else queen.partition_shown_v1(p_partition_id)
           end,
           case
               when p_serving.filter_of is null or p_offset is null then p_offset
               else (queen.message_shown_v1(p_partition_id, p_offset))."offset"
           end;
$$;
