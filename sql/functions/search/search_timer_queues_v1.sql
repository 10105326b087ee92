-- search_timer_queues_v1: the queues of a round of search_timers_step_v1, from a position on.
--
-- Parameters: p_queue     '' = all
--             p_queue_id  the position, inclusive
--             p_name      a plain name: the position of round 1 if no queue has that id
-- Returns:    in round 1 the queues that have timers, by stored name. `id` is NULL if a queue does
--             not exist yet.
--             In round 2 all queues, by id. Both rounds include foreign queues, so that the caller
--             can count them.
-- Algorithm:  as search_partitions_v1.
-- Tables:     queues, log_timers (read)
-- Locks:      none
create or replace function queen.search_timer_queues_v1(
    p_queue text, p_round int, p_queue_id uuid, p_name text
)
returns table (id uuid, name text)
language sql stable
as $$
    with recursive with_timers (name) as (
        select coalesce(
            (select q.name from queen.queues q where q.id = p_queue_id),
            queen.name_stored_v1(queen.scope_tenant_v1(), nullif(p_name, '')),
            queen.tenant_prefix_v1(queen.scope_tenant_v1())) collate "C"
        union all
        select (
            select t.queue
            from queen.log_timers t
            where t.queue > w.name
            order by t.queue
            limit 1
        )
        from with_timers w
        where starts_with(w.name, queen.tenant_prefix_v1(queen.scope_tenant_v1()))
    )
    select (select q.id from queen.queues q where q.name = n.name), n.name
    from (
        select p_queue
        where p_queue <> ''
        union all
        select w.name collate "default"
        from with_timers w
        where p_queue = '' and p_round = 1 and w.name is not null
    ) as n (name)
    union all
    (
        select q.id, q.name
        from queen.queues q
        where p_queue = '' and p_round = 2 and q.id >= p_queue_id
        order by q.id
    );
$$;
