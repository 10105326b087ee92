-- log_recent_changes_v1: the queues in which a commit since the last call may have made something
-- ready.
--
-- Parameters: p_mark     what the last call returned; NULL = there was none
--             p_limited  also the groups that have got room under maxConcurrency
-- Returns:    a first row with only the next mark. Then a row for each finding, where a NULL queue
--             or group means all.
--             queue: may also stand for a worker that stops (app/worker/pop/wait/pop_stop.h)
--             only_pushed: it tells of new messages, which make no room under a limit
--             digest: calls overlap, and a finding with a digest that the last call had is no news
-- Algorithm:  a write is stamped before its commit, which may be any time later. So the mark has
--             the time of the call, and for each open writer that of the last call before it wrote.
--             The call that finds a writer gone reads from that time on. A transaction is visible
--             before it gives up its locks.
--             Unlike pg_stat_activity, pg_locks shows the sessions of every role.
-- Tables:     pg_locks, log_wakeups, queues, log_groups, those of log_recent_writes_v2 and
--             log_recent_room_v1 (read)
-- Locks:      none
create or replace function queen.log_recent_changes_v1(p_mark jsonb, p_limited boolean)
returns table (queue text, consumer_group text, only_pushed boolean, digest bigint, mark jsonb)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_overlap constant interval := '2 seconds'; -- last_write_at lags by up to a second
    c_longest constant interval := '2 minutes'; -- log_wakeups_purge_v1 keeps more
    c_stop constant bigint := -1; -- the group_id of a worker's stop in log_wakeups
    c_now constant timestamptz := clock_timestamp();
    c_last constant timestamptz := coalesce((p_mark ->> 'at')::timestamptz, '-infinity');
    v_open jsonb;
    v_since timestamptz := c_last;
begin
    select jsonb_object_agg(
        l.virtualtransaction, coalesce(p_mark -> 'open' -> l.virtualtransaction, to_jsonb(c_last)))
    into v_open
    from pg_locks l
    where l.mode = 'RowExclusiveLock'
      and l.relation in (
          'queen.log_partitions'::regclass, 'queen.log_segments'::regclass,
          'queen.log_txns'::regclass, 'queen.log_consumers'::regclass,
          'queen.log_wakeups'::regclass);
    if p_mark -> 'open' <> 'null' then
        select least(c_last, min(o.value::timestamptz))
        into v_since
        from jsonb_each_text(p_mark -> 'open') as o
        where v_open -> o.key is null;
    end if;
    only_pushed := false;
    mark := jsonb_build_object('at', c_now, 'open', v_open);
    return next;
    mark := null;
    if v_since < c_now - c_longest or c_now < c_last then
        return next;
        return;
    end if;
    v_since := v_since - c_overlap;
    return query
    select w.queue, null, true, w.digest, mark
    from queen.log_recent_writes_v2(v_since) as w
    union all
    select q.name,
           (select g.consumer_group from queen.log_groups g where g.id = c.group_id),
           false, c.digest, mark
    from (
        select x.queue_id, x.group_id,
               bit_xor(
                   distinct uuid_hash_extended(
                       x.queue_id, x.group_id # hashtextextended(x.changed_at::text, 0)))
        from queen.log_wakeups x
        where x.changed_at >= v_since
        group by x.queue_id, x.group_id
    ) as c (queue_id, group_id, digest)
    cross join lateral (
        select x.name
        from queen.queues x
        where x.id = c.queue_id
        union all
        select c.queue_id::text
        where c.group_id = c_stop
        limit 1
    ) as q;
    if p_limited then
        return query
        select r.queue, r.consumer_group, false, digest, mark
        from queen.log_recent_room_v1(v_since) as r
        where r.consumer_group is not null;
    end if;
end
$$;
