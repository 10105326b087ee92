-- flows_count_v1: adds a batch of flow_changes to flow_keys, and plans the wake-ups that follow
-- from them.
--
-- Returns:    whether changes are left
-- Algorithm:  a floor rises to the first job that this statement sees. An earlier job that commits
--             later brings a change, which lowers the floor again. A refill (README.md) is noted in
--             the session, for flows_hurry_at_v1.
-- Tables:     flow_changes (delete), flow_keys (insert, delete), flow_jobs (read), those of
--             flows_wake_v1
-- Locks:      the caller holds the advisory lock
create or replace function queen.flows_count_v1(p_now timestamptz)
returns boolean
language plpgsql
as $$
declare
    c_batch constant int := 5000;
    c_idle constant interval := queen.flow_idle_time_v1();
    c_backlog_age constant interval := 5 * queen.flows_interval_v1();
    v_snapshot pg_snapshot;
    v_changes queen.flow_changes[];
    v_keys text[];
    v_quick_keys text[];
    v_refills boolean;
    v_wakeups queen.flow_agenda[];
begin
    -- 1. Take a batch of changes.
    with taken as (
        delete from queen.flow_changes
        where flow_changes.ctid = any (array(
                      select waiting.tid from queen.flow_changes_v1() as waiting limit c_batch
                  ))
        returning flow_changes as change, flow_changes.key, flow_changes.ended_quickly
    )
    select array_agg(taken.change), array_agg(distinct taken.key),
           array_agg(taken.key) filter (where taken.ended_quickly),
           pg_current_snapshot()
    into v_changes, v_keys, v_quick_keys, v_snapshot
    from taken;
    if coalesce(cardinality(v_changes), 0) < c_batch then
        perform queen.bookmark_set_v1('flow_changes', p_place => null, p_snapshot => v_snapshot);
    end if;
    if v_changes is null then
        return false;
    end if;

    -- 2. Add them to their keys, and find each key's first held jobs.
    with counted as materialized (
        select flow_key.key, flow_key.written_at,
               row(
                   flow_key.key, clock_timestamp(), flow_key.open, flow_key.cooling,
                   flow_key.resting, flow_key.delayed, first_limited.due_at,
                   coalesce(first_limited.turn_id, first_limited.message_id), first_after.due_at,
                   coalesce(first_after.turn_id, first_after.message_id),
                   first_resting.listed_at)::queen.flow_keys as new,
               coalesce(first_limited.queue, first_after.queue) as queue,
               coalesce(first_limited.due_at, first_after.due_at) as due_at,
               coalesce(first_limited.message_id, first_after.message_id) as message_id,
               case
                   when first_limited.key is not null
                       then flow_key.open + flow_key.cooling < first_limited.concurrency
                       or flow_key.resting > 0
                   when first_after.key is not null then flow_key.open = flow_key.resting
               end as may_move
        from queen.flow_keys_with_v1(v_keys, v_changes) as flow_key
        left join lateral queen.flow_held_v1(
            row(flow_key.*), p_with => 'concurrency', p_limit => 1) as first_limited on true
        left join lateral queen.flow_held_v1(
            row(flow_key.*), p_with => 'after', p_limit => 1) as first_after on true
        left join lateral queen.flow_resting_v1(
            row(flow_key.*), p_limit => 1) as first_resting on true
    ),
    -- 3. Replace the keys' rows.
    replaced as (
        delete from queen.flow_keys
        where flow_keys.ctid = any (array(
                      select (
                          select stored.ctid
                          from queen.flow_keys stored
                          where stored.key = counted.key and stored.written_at = counted.written_at
                      )
                      from counted
                  ))
    ), written as (insert into queen.flow_keys select (counted.new).* from counted)
    -- 4. Plan wake-ups: for keys that may release a job, for idle keys, and for jobs to check.
    select array_agg(row(wakeup.*)::queen.flow_agenda),
           exists (
               select
               from counted
               where counted.may_move
                 and counted.due_at < p_now - c_backlog_age
                 and counted.key = any (v_quick_keys)
           )
    into v_wakeups, v_refills
    from (
        select counted.queue, greatest(counted.due_at, p_now), counted.message_id, counted.key,
               null::uuid as job_to_settle
        from counted
        where counted.may_move
        union all
        select '' as queue,
               date_bin(c_idle, p_now, 'epoch') + 2 * c_idle,
               left(encode(sha256(convert_to(counted.key, 'UTF8')), 'hex'), 32)::uuid,
               counted.key,
               null as job_to_settle
        from counted
        where queen.flow_key_is_idle_v1(counted.new)
        union all
        select change.queue, greatest(change.check_at, p_now), change.id, change.key,
               change.message_id
        from unnest(v_changes) as change
        where change.check_at is not null
    ) as wakeup (queue, due_at, id, key, message_id);
    perform queen.flows_wake_v1(v_wakeups);
    if v_refills then
        perform set_config(
            'queen.flows_refilled', extract(epoch from statement_timestamp())::text, false);
    end if;
    return cardinality(v_changes) = c_batch;
end
$$;
