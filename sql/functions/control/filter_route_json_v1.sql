-- filter_route_json_v1: an entry of `route`, with the member `group` if it is about a filtered one.
create or replace function queen.filter_route_json_v1(p_entry json, p_group text)
returns json
language sql stable
as $$
    select queen.json_extend_v1(
        p_entry, case when p_group is not null then json_build_object('group', p_group) end);
$$;
