-- group_is_listed_v1: whether lists of groups show a group in a queue. A filtered group shows once,
-- with its hidden queue.
--
-- Tables:     those of queue_serving_v1 (read)
-- Locks:      none
create or replace function queen.group_is_listed_v1(p_queue text, p_group text)
returns boolean
language sql stable
as $$
    select not queen.group_is_filter_place_v1(p_group)
        and queen.group_is_visible_v1(p_group)
        and (queen.name_is_filter_v1(p_queue)
             or queen.queue_serving_v1(p_queue, p_group) = p_queue);
$$;
