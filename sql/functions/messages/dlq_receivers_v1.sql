-- dlq_receivers_v1: the groups that receive a copy which a replay pushes to a queue, as a JSON
-- array; NULL = none. Those that only labels have brought are left out.
--
-- Parameters: p_except  a group to leave out
-- Tables:     queues, consumer_groups_metadata (read)
-- Locks:      none
create or replace function queen.dlq_receivers_v1(p_queue text, p_except text default null)
returns text
language sql stable
as $$
    select json_agg(g.consumer_group order by g.consumer_group)::text
    from queen.queues q
    join queen.consumer_groups_metadata g on g.queue_id = q.id
    where q.id = any (queen.queue_with_filters_v1(p_queue))
      and queen.group_is_listed_v1(q.name, g.consumer_group)
      and g.consumer_group is distinct from p_except
      and g.by_labels is not true;
$$;
