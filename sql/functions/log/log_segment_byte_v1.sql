-- log_segment_byte_v1: one of the first ten bytes of a segment.
--
-- Parameters: p_blob  log_segments.blob
--             p_at    0 to 9
-- Algorithm:  a small blob lies in its row; of a large one only this part is fetched. Not strict, so that the
--             planner can inline it.
create or replace function queen.log_segment_byte_v1(p_blob bytea, p_at int) returns int
language sql immutable parallel safe
as $$
    select get_byte(case when length(p_blob) < 2000 then p_blob else substr(p_blob, 1, 10) end, p_at);
$$;
