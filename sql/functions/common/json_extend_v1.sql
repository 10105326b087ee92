-- json_extend_v1: a JSON object followed by the members of another. Unlike jsonb's ||, it keeps
-- their order.
--
-- Parameters: p_object, p_more  non-empty results of json_build_object; p_more may be NULL
create or replace function queen.json_extend_v1(p_object json, p_more json)
returns json
language sql immutable
as $$
    select coalesce((left(p_object::text, -1) || ', ' || substr(p_more::text, 2))::json, p_object);
$$;
