-- served_groups_v1: where the groups of a visible queue have their cursors, leases and
-- counts. A report reads those in the serving queue, and takes all else from the visible one.
--
-- Parameters: p_group  only the row that serves this group; NULL = all
-- Returns:    a row for the queue itself, which serves all its plain groups, and one for each
--             filtered group. In the first, consumer_group and marks are NULL.
--             marks  the members that reports add to the group
--             place  its name among the groups of the visible queue; in the first row, p_group
-- Tables:     queues (read), only if the queue has a filtered group
-- Locks:      none
create or replace function queen.served_groups_v1(p_queue queen.queues, p_group text default null)
returns table (serving_id uuid, serving queen.queues, consumer_group text, marks json, place text)
language sql stable
as $$
    select p_queue.id, p_queue, null, null::json, p_group
    where (p_group = any (p_queue.filtered_groups)) is not true
    union all
    select hidden.id, hidden, hidden.filter_group,
           json_build_object('filtered', true, 'where', coalesce(hidden.reads_where, '')),
           queen.filter_place_v1(hidden.filter_group)
    from queen.queues hidden
    where p_queue.filtered_groups is not null
      and hidden.filter_of = p_queue.id
      and (hidden.filter_group = p_group) is not false
    offset 0;
$$;
