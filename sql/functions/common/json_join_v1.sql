-- json_join_v1: json_extend_v1 for two objects of which either may be NULL.
create or replace function queen.json_join_v1(p_object json, p_more json)
returns json
language sql immutable
as $$
    select coalesce(queen.json_extend_v1(p_object, p_more), p_more);
$$;
