-- name_is_filter_v1: whether a stored name is one of name_filter_v1.
create or replace function queen.name_is_filter_v1(p_stored text)
returns boolean
language sql immutable
as $$
    select octet_length(p_stored) > 512 and substr(p_stored, 37, 1) = '#';
$$;
