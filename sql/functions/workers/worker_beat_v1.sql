-- worker_beat_v1: records a heartbeat.
--
-- Parameters: p_queues, p_groups  aligned; p_state  working, stopping or stopped
-- Algorithm:  a stopped worker keeps its row for a while, so that a delayed heartbeat cannot list it again.
--             A tenant that has too many workers loses those that were seen longest ago.
-- Tables:     workers, worker_queues (insert, update, delete)
-- Locks:      the worker's row; then those that it displaces, SKIP LOCKED
create or replace function queen.worker_beat_v1(p_id text, p_kind text, p_host text, p_state text, p_pid int,
                                                p_concurrency int, p_running int, p_queues text[], p_groups text[],
                                                p_leases text[])
returns void
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_most constant int := 5000;
    c_now constant timestamptz := clock_timestamp();
    c_tenant constant text := queen.scope_tenant_v1();
    c_key constant bytea := sha256(convert_to(coalesce(queen.scope_v1(), c_tenant) || E'\n' || p_id, 'UTF8'));
begin
    set local synchronous_commit = off;
    insert into queen.workers as w (key, tenant, id, kind, host, pid, concurrency, running, leases, state, started_at,
                                    seen_at, busy_at)
    values (c_key, c_tenant, p_id, p_kind, p_host, p_pid, p_concurrency, p_running, p_leases, p_state, c_now,
            c_now, case when p_state = 'working' and p_running >= p_concurrency then c_now end)
    on conflict (key) do update
    set kind = p_kind, host = p_host, pid = p_pid, concurrency = p_concurrency, running = p_running, leases = p_leases,
        state = p_state, seen_at = c_now, busy_at = coalesce(excluded.busy_at, w.busy_at)
    where w.state <> 'stopped';
    if not found or (select array_agg(q.queue order by q.place) = p_queues
                            and array_agg(q.consumer_group order by q.place) = p_groups
                     from queen.worker_queues q where q.worker = c_key) then
        return;
    end if;
    delete from queen.worker_queues q where q.worker = c_key;
    insert into queen.worker_queues (worker, place, queue, consumer_group)
    select c_key, u.place, u.queue, u.name from unnest(p_queues, p_groups) with ordinality as u (queue, name, place);
    delete from queen.workers w where w.key = any (array(
        select x.key from queen.workers x
        where x.key = any (array(select o.key from queen.workers o where o.tenant = c_tenant
                                 order by o.state = 'stopped', o.seen_at desc offset c_most))
        for update skip locked));
end
$$;
