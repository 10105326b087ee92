-- log_header_size_v1: log_segment_size_v1, from a segment's header and the length of its blob.
--
-- Parameters: p_header  of log_segment_header_v1
-- Algorithm:  reads the Frame_Content_Size of the first zstd frame (RFC 8878, section 3.1.1.1). The
--             three bits tell that field's size, and whether a Window_Descriptor comes before it.
--             Not strict, so that the planner can inline it.
create or replace function queen.log_header_size_v1(p_header bytea, p_length int)
returns bigint
language sql immutable parallel safe
as $$
    select case case when p_length >= 10 then get_byte(p_header, 4) & 224 end
        when 96 then get_byte(p_header, 6) * 256::bigint + 256
        when 160 then (get_byte(p_header, 8) * 256::bigint + get_byte(p_header, 7)) * 65536
        when 128 then (get_byte(p_header, 9) * 256::bigint + get_byte(p_header, 8)) * 65536
        else p_length
    end;
$$;
