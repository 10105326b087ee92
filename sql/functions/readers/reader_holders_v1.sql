-- reader_holders_v1: the segments of the messages that hold the transaction ids of some copies.
--
-- Parameters: p_partition_ids, p_offsets  aligned, from the duplicates of reader_commit_v1
--             p_bytes  it returns no further segment once it has returned so many bytes
-- Returns:    a row for each offset that it has reached, by partition and offset
--             base_offset  NULL = the message is deleted, or is a delayed push that still waits
--             blob         NULL if the row before has the same segment
-- Tables:     those of log_segments_at_v1 (read)
-- Locks:      none
create or replace function queen.reader_holders_v1(
    p_partition_ids uuid[], p_offsets bigint[], p_bytes int
)
returns table (ordinal int, base_offset bigint, blob bytea)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_wanted record;
    v_partition_id uuid;
    v_end_offset bigint;
    v_bytes bigint := 0;
begin
    for v_wanted in
        select *
        from unnest(p_partition_ids, p_offsets) with ordinality as wanted (id, at_offset, place)
        order by wanted.id, wanted.at_offset
    loop
        ordinal := v_wanted.place;
        blob := null;
        if (v_wanted.id = v_partition_id and v_wanted.at_offset <= v_end_offset) is not true then
            exit when v_bytes >= p_bytes;
            v_partition_id := v_wanted.id;
            select segment.base_offset, segment.end_offset, segment.blob
            into base_offset, v_end_offset, blob
            from queen.log_segments_at_v1(array[v_wanted.id], array[v_wanted.at_offset]) as segment;
            v_bytes := v_bytes + coalesce(octet_length(blob), 0);
        end if;
        return next;
    end loop;
end
$$;
