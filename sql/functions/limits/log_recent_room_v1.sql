-- log_recent_room_v1: the groups that may have got room lately, for blocked polls that have missed
-- their wake-up.
--
-- Returns:    a queue where a pause or limit was lifted, with a NULL group; and a group at its
--             maxConcurrency whose lease has ended
-- Tables:     queues, log_groups, group_usage, log_consumers, log_jobs (read)
-- Locks:      none
create or replace function queen.log_recent_room_v1(p_since timestamptz)
returns table (queue text, consumer_group text)
language sql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
    select q.name, null
    from queen.queues q
    where q.reopened_at >= p_since
    union all
    select q.name, g.consumer_group
    from queen.queues_with_caps_v1() as q
    cross join lateral (
        select x.consumer_group
        from queen.log_groups x
        where x.queue_id = q.id
        offset 0
    ) as g
    cross join lateral queen.group_usage_v1(q.id, g.consumer_group) as u
    where cardinality(u.leased)
              >= nullif((queen.options_in_force_v1(row(q.*), g.consumer_group)).max_concurrency, 0)
      and (exists (
               select
               from unnest(u.leased) as k (id), queen.log_cursor_v1(k.id, g.consumer_group) as c
               where not queen.lease_is_live_v1(row(c.*), statement_timestamp())
                 and greatest(c.released_at, c.lease_expires_at) >= p_since
           )
           or exists (
               select
               from unnest(u.leased) as k (id)
               left join lateral queen.job_named_v1(k.id, g.consumer_group) as j on true
               where queen.job_offset_v1(k.id) is not null
                 and queen.job_state_v1(j, statement_timestamp()) is distinct from 'running'
           ));
$$;
