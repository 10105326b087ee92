-- log_segment_size_v1: what the messages of a segment take uncompressed, about.
--
-- Parameters: p_blob  log_segments.blob
-- Returns:    bytes, rounded down to 256 (from 64 KiB on to 64 KiB); the blob's own length when its frame
--             does not say, or says at most 255
-- Algorithm:  reads the Frame_Content_Size of the first zstd frame (RFC 8878, section 3.1.1.1). Not strict, so
--             that the planner can inline it.
create or replace function queen.log_segment_size_v1(p_blob bytea) returns bigint
language sql immutable parallel safe
as $$
    select case case when length(p_blob) < 10 then 0 -- no segment that we wrote
                     else queen.log_segment_byte_v1(p_blob, 4) & 224 end -- field size; is there a Window_Descriptor?
               when 96 then queen.log_segment_byte_v1(p_blob, 6) * 256::bigint + 256
               when 160 then (queen.log_segment_byte_v1(p_blob, 8) * 256::bigint + queen.log_segment_byte_v1(p_blob, 7)) * 65536
               when 128 then (queen.log_segment_byte_v1(p_blob, 9) * 256::bigint + queen.log_segment_byte_v1(p_blob, 8)) * 65536
               else length(p_blob) end;
$$;
