-- group_is_served_v1: whether a report shows a group that it has found in a serving queue. A
-- filtered group has its place and its options in the visible queue, but does not show there.
create or replace function queen.group_is_served_v1(p_serving queen.queues, p_group text)
returns boolean
language sql stable
as $$
    select not queen.group_is_filter_place_v1(p_group)
        and (p_group = any (p_serving.filtered_groups)) is not true
        and queen.group_is_visible_v1(p_group);
$$;
