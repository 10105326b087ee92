-- log_is_split_v1: whether a writer has split a blob into pieces (app/log/segment.h).
create or replace function queen.log_is_split_v1(p_blob bytea)
returns boolean
language sql immutable parallel safe
as $$
    select coalesce(substr(p_blob, 1, 4) = e'\\x5a2a4d18'::bytea, false);
$$;
