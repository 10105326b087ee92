-- group_completes_v1: whether a group's progress makes messages consumed, so that
-- completedRetentionSeconds may delete them. A reading queue's place only holds them back.
-- The place of a filtered group stands for that group.
create or replace function queen.group_completes_v1(p_group text)
returns boolean
language sql immutable
as $$
    select not queen.group_is_reader_v1(p_group) or queen.group_is_filter_place_v1(p_group);
$$;
