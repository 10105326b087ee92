-- log_segment_header_v1: the first ten bytes of a segment. Of a large blob, only they are fetched.
create or replace function queen.log_segment_header_v1(p_blob bytea)
returns bytea
language sql immutable parallel safe
as $$
    select substr(p_blob, 1, 10);
$$;
