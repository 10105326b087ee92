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
    cross join queen.served_groups_v1(q) as s
    join queen.consumer_groups_metadata g on g.queue_id = s.serving_id
    where q.name = p_queue
      and queen.group_is_served_v1(s.serving, g.consumer_group)
      and g.consumer_group is distinct from p_except
      and g.by_labels is not true;
$$;
