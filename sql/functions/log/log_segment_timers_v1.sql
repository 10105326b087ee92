-- log_segment_timers_v1: the blobs of the timers that a fire has put together as one segment.
--
-- Returns:    one blob for each zstd frame with content, in order. An empty frame stays with the
--             one before it, because it marks an encrypted payload (app/log/segment.h).
--             It stops at anything else, so the caller must compare the count with the segment's.
-- Algorithm:  it reads only the headers of frames and blocks (RFC 8878).
create or replace function queen.log_segment_timers_v1(p_blob bytea)
returns bytea[]
language plpgsql immutable strict
as $$
declare
    c_blob constant bytea := p_blob || ''::bytea; -- fetched once
    c_magic constant bytea := e'\\x28b52ffd';
    c_empty_frame constant bytea := c_magic || e'\\x2000010000'::bytea;
    c_run_of_one_byte constant int := 1; -- a type of block
    v_blobs bytea[] := '{}';
    v_start int := 0;
    v_at int;
    v_flags int;
    v_block int;
begin
    while substr(c_blob, v_start + 1, 4) = c_magic and v_start + 5 < length(c_blob) loop
        -- 1. Pass the magic, the flags, the window, the dictionary's id and the content's size.
        v_flags := get_byte(c_blob, v_start + 4);
        v_at := v_start + 5
            + (v_flags & 32 = 0)::int
            + (array[0, 1, 2, 4])[1 + (v_flags & 3)]
            + (array[(v_flags & 32 <> 0)::int, 2, 4, 8])[1 + (v_flags >> 6)];

        -- 2. Pass the blocks up to the last one.
        loop
            if v_at + 3 > length(c_blob) then
                return v_blobs;
            end if;
            v_block := get_byte(c_blob, v_at)
                + (get_byte(c_blob, v_at + 1) << 8)
                + (get_byte(c_blob, v_at + 2) << 16);
            v_at := v_at + 3
                + case when (v_block >> 1) & 3 = c_run_of_one_byte then 1 else v_block >> 3 end;
            exit when v_block & 1 = 1;
        end loop;

        -- 3. Pass the checksum and the mark.
        v_at := v_at + (v_flags & 4);
        if substr(c_blob, v_at + 1, length(c_empty_frame)) = c_empty_frame then
            v_at := v_at + length(c_empty_frame);
        end if;
        v_blobs := v_blobs || substr(c_blob, v_start + 1, v_at - v_start);
        v_start := v_at;
    end loop;
    return v_blobs;
end
$$;
