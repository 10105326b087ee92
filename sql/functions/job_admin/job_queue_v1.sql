-- job_queue_v1: the queue and the group that a call of the job routes means.
--
-- Parameters: p_group  '' = the only one that is present
-- Returns:    no row for an unknown queue. consumer_group: NULL = the queue has none, or several.
--             obstacle: spread, ordered (the queue has no jobs), unknown_group,
--                 several_groups, or NULL
--             groups: the names that the caller may see, as JSON, at most 1,000; named: the first
--                 ten, for a message
-- Tables:     queues, those of job_groups_v1 and job_group_v1 (read)
-- Locks:      none
create or replace function queen.job_queue_v1(p_queue text, p_group text)
returns table (id uuid, consumer_group text, obstacle text, groups text, named text, spread int)
language sql stable
as $$
    select q.id,
           coalesce(nullif(p_group, ''), case when cardinality(g.names) = 1 then g.names[1] end),
           case
               when queen.spread_in_effect_v1(q.spread, q.lease_scope) >= 0
                   and queen.job_partition_of_v1(q.id) is null
                   then case when q.spread > 0 then 'spread' else 'ordered' end
               when p_group <> '' and g.names <> '{}' and p_group <> all (g.names)
                   and (queen.job_group_v1(q.id, p_group)).id = 0
                   then 'unknown_group'
               when p_group = '' and cardinality(g.names) > 1 then 'several_groups'
           end,
           to_json(shown.names[: 1000])::text,
           array_to_string(shown.names[: 10], ', ')
               || case when cardinality(shown.names) > 10 then ', ...' else '' end,
           coalesce(q.spread, 0)
    from queen.queues q
    cross join lateral (
        select array(
            select x.consumer_group from queen.job_groups_v1(q.id) as x order by 1
        ) as names
        offset 0
    ) as g
    cross join lateral (
        select array(
            select x.name from unnest(g.names) as x (name) where queen.group_is_visible_v1(x.name)
        ) as names
        offset 0
    ) as shown
    where q.name = p_queue and queen.scope_has_v1(q.name);
$$;
