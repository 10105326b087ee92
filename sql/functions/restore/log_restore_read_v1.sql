-- log_restore_read_v1: the next segments whose ids a worker is to hash.
--
-- Parameters: p_gaps  an array of results of log_hash_gap_v1
-- Returns:    up to 10,000 segments or 8 MiB of messages; more: it stopped at that limit, after
--             this row
-- Tables:     those of log_old_segments_v1
-- Locks:      none
create or replace function queen.log_restore_read_v1(p_gaps jsonb)
returns table (partition_id uuid, base_offset bigint, frames int, blob bytea, more boolean)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    v_gap record;
    v_rows int := 0;
    v_bytes bigint := 0;
begin
    for v_gap in
        select * from jsonb_to_recordset(p_gaps) as g (partition uuid, first bigint, last bigint)
    loop
        partition_id := v_gap.partition;
        for base_offset, frames, blob in
            select s.base_offset, s.end_offset - s.base_offset + 1, s.blob
            from queen.log_old_segments_v1(v_gap.partition, v_gap.first, v_gap.last) as s
            where not s.restored
        loop
            v_rows := v_rows + 1;
            v_bytes := v_bytes + queen.log_segment_size_v1(blob);
            more := v_rows >= 10000 or v_bytes >= 8 << 20;
            return next;
            if more then
                return;
            end if;
        end loop;
    end loop;
end
$$;
