-- message_shown_v1: the partition and offset by which clients know a message that a cursor has.
--
-- Algorithm:  a copy whose origin is forgotten gets an offset that the source has deleted.
-- Tables:     log_partitions, those of the functions called (read)
-- Locks:      none
create or replace function queen.message_shown_v1(inout partition_id uuid, inout "offset" bigint)
language plpgsql stable
as $$
declare
    c_stored_id constant uuid := partition_id;
    c_stored_offset constant bigint := "offset";
begin
    partition_id := queen.partition_shown_v1(c_stored_id);
    if partition_id <> c_stored_id then
        "offset" := coalesce(
            queen.filter_origin_v1(c_stored_id, c_stored_offset),
            (
                select least(c_stored_offset, original.log_start - 1)
                from queen.log_partition_v1(message_shown_v1.partition_id) as original
            ));
    end if;
end
$$;
