-- log_queue_create_v1: creates the queues of these names that do not exist, with column defaults.
--
-- Parameters: p_names       queue names; NULL and empty ones are passed over
-- Returns:    nothing
-- Tables:     queues (insert)
-- Locks, in order: the inserted queues rows, ascending by name.
create or replace function queen.log_queue_create_v1(p_names text[])
returns void
language sql
as $$
    insert into queen.queues (id, name, namespace, task)
    select queen.uuid_v7_v1(), n.name,
           queen.queue_default_label_v1(n.name, 'namespace'), queen.queue_default_label_v1(n.name, 'task')
    from (select distinct u.name from unnest(p_names) as u (name)) as n
    where n.name <> ''
      and not exists (select 1 from queen.queues q where q.name = n.name)
    order by n.name
    on conflict (name) do nothing;
$$;
