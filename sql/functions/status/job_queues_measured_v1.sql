-- job_queues_measured_v1: the groups of some job queues, with the counts that the keeper has last
-- stored (metrics_jobs_v1).
--
-- Parameters: p_sort  'trouble' puts the groups with trouble first, and names it. Those with the
--                 most open jobs follow.
--             p_dead, p_failing  the groups that have dead jobs now, and those with other failures
-- Returns:    {queues, queuesTotal} of GET /api/v1/resources/jobs
-- Tables:     queues, stats, those of job_groups_v1 (read)
-- Locks:      none
create or replace function queen.job_queues_measured_v1(
    p_queue_ids uuid[],
    p_limit int,
    p_offset int,
    p_sort text,
    p_dead bigint[],
    p_failing bigint[]
)
returns json
language sql stable
as $$
    with measured as materialized (
        select (e.value ->> 'queue')::uuid as id,
               coalesce(e.value ->> 'group', '') as name,
               e.value -> 'states' as counts,
               case
                   when e.value ->> 'noWorker' is not null then json_build_object('noWorker', true)
               end as mark
        from queen.stats s, jsonb_array_elements(s.value -> 'groups') as e
        where s.topic = 'jobs'
    ), blocked as materialized (
        select (e.value ->> 'queue')::uuid as id
        from queen.stats s, jsonb_array_elements(s.value -> 'flows') as e
        where s.topic = 'jobs' and (e.value ->> 'blocked')::bigint > 0
    ), groups as (
        select q.id, q.name, g.consumer_group, m.counts, m.mark,
               (m.counts ->> 'ready')::bigint + (m.counts ->> 'running')::bigint
                   + (m.counts ->> 'retrying')::bigint
                   + coalesce((m.counts ->> 'held')::bigint, 0) as open_jobs,
               case
                   when p_sort = 'trouble'
                       then array_remove(
                           array[
                               case when m.mark is not null then 'no_worker' end,
                               case
                                   when q.id in (select b.id from blocked b) then 'flow_blocked'
                               end,
                               case when g.id = any (p_dead) then 'dead' end,
                               case when g.id = any (p_failing) then 'failing' end],
                           null)
               end as trouble
        from queen.queues q
        left join lateral queen.job_groups_v1(q.id) as g on true
        left join measured m on m.id = q.id and m.name = coalesce(g.consumer_group, '')
        where q.id = any (p_queue_ids)
    ), page as (
        select json_build_object(
                   'queue', queen.name_plain_v1(g.name),
                   'consumerGroup', g.consumer_group,
                   'counts', g.counts) as entry,
               g.id, g.consumer_group, g.mark,
               case
                   when g.trouble is not null then json_build_object('trouble', g.trouble)
               end as trouble,
               row_number()
                   over (
                       order by array_position(
                                    '{no_worker,flow_blocked,dead,failing}', g.trouble[1]),
                                case
                                    when 'dead' = any (g.trouble) then (g.counts ->> 'dead')::bigint
                                end desc nulls last,
                                g.open_jobs desc nulls last,
                                case
                                    when p_sort = 'trouble' then (g.counts ->> 'scheduled')::bigint
                                end desc,
                                g.name, g.consumer_group) as place
        from groups g
        order by place
        limit p_limit
        offset p_offset
    )
    select json_build_object(
        'queues', coalesce(
            json_agg(
                queen.json_extend_v1(
                    queen.json_extend_v1(queen.json_extend_v1(p.entry, p.mark), p.trouble),
                    queen.job_paused_by_v1(p.id, p.consumer_group))
                order by p.place),
            '[]'),
        'queuesTotal', (select count(*) from groups))
    from page p;
$$;
