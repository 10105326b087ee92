-- ephemeral_list_v1: answers GET /api/v1/ephemeral/queues. count and cellBytes cover all pages.
--
-- Tables:     ephemeral_declarations, ephemeral_queues, ephemeral_messages, ephemeral_cursors
--             (read)
-- Locks:      none
create or replace function queen.ephemeral_list_v1(p_limit int, p_offset int)
returns text
language sql stable
as $$
    with visible as (
        select *
        from queen.ephemeral_names_v1() as n
        left join queen.ephemeral_queues q using (name)
        where queen.scope_has_v1(n.name)
    )
    select json_build_object(
        'queues', coalesce(
            json_agg(
                json_build_object(
                    'queue', queen.name_plain_v1(q.name),
                    'tier', q.tier,
                    'depth', coalesce(q.length, 0),
                    'bytes', coalesce(q.bytes, 0),
                    'partitions', (
                        select count(distinct m.partition)
                        from queen.ephemeral_messages m
                        where m.queue_id = q.id
                    ),
                    'groups', (
                        select count(distinct c.consumer_group)
                        from queen.ephemeral_cursors c
                        where c.queue_id = q.id
                    ),
                    'drops', json_build_object(
                        'bounds', coalesce(q.dropped_bounds, 0),
                        'ttl', coalesce(q.dropped_ttl, 0),
                        'retry', coalesce(q.dropped_retry, 0)),
                    'options', queen.ephemeral_options_v1(q.name))
                order by q.name),
            '[]'),
        'count', (select count(*) from visible),
        'cellBytes', (select coalesce(sum(v.bytes), 0) from visible v))::text
    from (
        select *
        from visible v
        order by v.name
        limit p_limit
        offset p_offset
    ) as q;
$$;
