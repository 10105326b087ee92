-- ack_offsets_stored_v1: where a cursor's partition stores the messages whose offsets an ack gives.
--
-- Parameters: p_given  as of ack_given_v1
-- Returns:    p_given, except in a hidden queue. There, -1 stands for a message that has no copy,
--             and NULL for one that is deleted, so that its id decides without a warning.
-- Tables:     log_partitions, those of the functions called (read)
-- Locks:      none
create or replace function queen.ack_offsets_stored_v1(p_partition_id uuid, p_given bigint[])
returns bigint[]
language plpgsql stable strict
as $$
declare
    c_source_id constant uuid := queen.partition_shown_v1(p_partition_id);
begin
    if c_source_id = p_partition_id then
        return p_given;
    end if;
    return array(
        select case
            when queen.filter_origin_v1(p_partition_id, copy.first) = item.given then copy.first
            when item.given >= original.log_start then -1
        end
        from queen.log_partition_v1(c_source_id) as original,
             unnest(p_given) with ordinality as item (given, place),
             queen.filter_offset_v1(p_partition_id, item.given) as copy (first)
        order by item.place
    );
end
$$;
