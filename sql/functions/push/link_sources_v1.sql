-- link_sources_v1: the segments that hold the sources of links.
--
-- Parameters: aligned; p_partition_ids counts where p_queues is NULL
-- Returns:    a row for each link, in order, until about 16 MiB are unpacked; always at least one.
--             base_offset  NULL if there is no such message, or the caller may not see it
--             blob         NULL if it is the segment that was returned last
-- Tables:     queues, log_partitions, log_segments (read)
-- Locks:      none
create or replace function queen.link_sources_v1(p_partition_ids uuid[], p_queues text[], p_partitions text[], p_offsets bigint[])
returns table (base_offset bigint, blob bytea)
language plpgsql stable
set enable_seqscan = off
set enable_bitmapscan = off
set plan_cache_mode = force_generic_plan
as $$
declare
    v_id uuid;
    v_last_id uuid;
    v_last_base bigint;
    v_bytes bigint := 0;
begin
    for i in 1 .. cardinality(p_offsets) loop
        v_id := queen.scope_partition_v1(case when p_queues[i] is null then p_partition_ids[i] else (
            select p.id from queen.queues q, queen.log_partition_named_v1(q.id, p_partitions[i]) as p
            where q.name = p_queues[i]) end);
        select s.base_offset, case when (v_id, s.base_offset) is distinct from (v_last_id, v_last_base) then s.blob end
        into base_offset, blob
        from queen.log_segments_at_v1(array[v_id], array[p_offsets[i]]) as s;
        if blob is not null then
            exit when v_bytes >= 16 << 20;
            v_bytes := v_bytes + greatest(queen.log_segment_size_v1(blob), length(blob));
            v_last_id := v_id;
            v_last_base := base_offset;
        end if;
        return next;
    end loop;
end
$$;
