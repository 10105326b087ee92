-- definitions_describe_v1: what a worker must know of its queues before it polls them.
--
-- Returns:    as queues_apply_v1, one row of the kind description. Its subject is a JSON object
--             with each queue's options, and its groups from the oldest on.
--             It is volatile in order to see what the calling statement has changed.
-- Tables:     queues, consumer_groups_metadata, those of job_groups_v1 (read)
-- Locks:      none
create or replace function queen.definitions_describe_v1(p_queues text[])
returns table (
    queue_name text,
    kind text,
    subject text,
    old_value text,
    new_value text,
    schedule queen.schedules
)
language sql volatile
as $$
    select '', 'description',
           coalesce(
               json_object_agg(
                   queen.name_plain_v1(q.name),
                   queen.json_extend_v1(
                       json_build_object(
                           'options', (
                               select json_object_agg(o.option, c.columns -> o.col)
                               from queen.queue_options_v1() as o
                               where c.columns -> o.col <> 'null'
                           ),
                           'consumerGroups', array(
                               select g.consumer_group
                               from queen.job_groups_v1(q.id) as g
                               left join queen.consumer_groups_metadata m
                                   on m.queue_id = q.id and m.consumer_group = g.consumer_group
                               order by m.created_at, g.consumer_group
                           )),
                       queen.queue_groups_own_json_v1(q))),
               '{}')::text,
           null, null, null::queen.schedules
    from queen.queues q, to_jsonb(q) as c (columns)
    where q.name = any (p_queues);
$$;
