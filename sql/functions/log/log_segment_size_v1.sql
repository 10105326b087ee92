-- log_segment_size_v1: roughly what the messages of a segment take uncompressed.
--
-- Parameters: p_blob  log_segments.blob
-- Returns:    bytes, rounded down to 256, and from 64 KiB on to 64 KiB. If the frame does not say,
--             or says at most 255, it is the blob's own length.
-- Algorithm:  once inlined, it fetches the header of a large blob up to three times. So frequent
--             statements select the header in a subquery, and call log_header_size_v1.
create or replace function queen.log_segment_size_v1(p_blob bytea)
returns bigint
language sql immutable parallel safe
as $$
    select queen.log_header_size_v1(queen.log_segment_header_v1(p_blob), length(p_blob));
$$;
