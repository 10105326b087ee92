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
    with taken as (
        delete from queen.flow_changes c
        where c.ctid = any (array(select n.tid from queen.flow_changes_v1() as n limit c_batch))
        returning c as change, c.key, c.ended_quickly
    )
    select array_agg(t.change), array_agg(distinct t.key),
           array_agg(t.key) filter (where t.ended_quickly),
           pg_current_snapshot()
    into v_changes, v_keys, v_quick_keys, v_snapshot
    from taken t;
    if coalesce(cardinality(v_changes), 0) < c_batch then
        perform queen.bookmark_set_v1('flow_changes', p_place => null, p_snapshot => v_snapshot);
    end if;
    if v_changes is null then
        return false;
    end if;
    with counted as materialized (
        select k.key, k.written_at,
               row(
                   k.key, clock_timestamp(), k.open, k.cooling, k.resting, k.delayed, l.due_at,
                   l.message_id, f.due_at, coalesce(f.turn_id, f.message_id),
                   r.listed_at)::queen.flow_keys as new,
               coalesce(l.queue, f.queue) as queue,
               coalesce(l.due_at, f.due_at) as due_at,
               coalesce(l.message_id, f.message_id) as message_id,
               case
                   when l.key is not null then k.open + k.cooling < l.concurrency or k.resting > 0
                   when f.key is not null then k.open = k.resting
               end as may_move
        from queen.flow_keys_with_v1(v_keys, v_changes) as k
        left join lateral queen.flow_held_v1(
            row(k.*), p_with => 'concurrency', p_limit => 1) as l on true
        left join lateral queen.flow_held_v1(row(k.*), p_with => 'after', p_limit => 1) as f on true
        left join lateral queen.flow_resting_v1(row(k.*), p_limit => 1) as r on true
    ), replaced as (
        delete from queen.flow_keys k
        where k.ctid = any (array(
                      select (
                          select x.ctid
                          from queen.flow_keys x
                          where x.key = c.key and x.written_at = c.written_at
                      )
                      from counted c
                  ))
    ), written as (insert into queen.flow_keys select (c.new).* from counted c)
    select array_agg(row(w.*)::queen.flow_agenda),
           exists (
               select
               from counted c
               where c.may_move and c.due_at < p_now - c_backlog_age and c.key = any (v_quick_keys)
           )
    into v_wakeups, v_refills
    from (
        select c.queue, greatest(c.due_at, p_now), c.message_id, c.key, null::uuid
        from counted c
        where c.may_move
        union all
        select '',
               date_bin(c_idle, p_now, 'epoch') + 2 * c_idle,
               left(encode(sha256(convert_to(c.key, 'UTF8')), 'hex'), 32)::uuid,
               c.key, null
        from counted c
        where queen.flow_key_is_idle_v1(c.new)
        union all
        select c.queue, greatest(c.check_at, p_now), c.id, c.key, c.message_id
        from unnest(v_changes) as c
        where c.check_at is not null
    ) as w (queue, due_at, id, key, message_id);
    perform queen.flows_wake_v1(v_wakeups);
    if v_refills then
        perform set_config(
            'queen.flows_refilled', extract(epoch from statement_timestamp())::text, false);
    end if;
    return cardinality(v_changes) = c_batch;
end
$$;
