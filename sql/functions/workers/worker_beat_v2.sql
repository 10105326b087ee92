-- worker_beat_v2: records a heartbeat.
--
-- Parameters: p_queues, p_groups, p_stuck  aligned; a pair that is repeated keeps its first place
--             p_state  working, stopping or stopped; p_subject  of the caller's token, or ''
-- Returns:    false if the list has no room for the worker
-- Algorithm:  a stopped worker keeps its row for a while, so that a delayed heartbeat cannot list
--             it again.
--             A worker reserves its bytes before it writes them. It keeps its largest reservation,
--             which covers a power of two of leases, so few heartbeats read the tenant's other
--             workers.
-- Tables:     workers, worker_queues, worker_leases (insert, update, delete), log_wakeups (insert)
-- Locks:      the worker's row; then those of workers_trim_v1
create or replace function queen.worker_beat_v2(
    p_id text,
    p_kind text,
    p_host text,
    p_state text,
    p_pid int,
    p_concurrency int,
    p_running int,
    p_queues text[],
    p_groups text[],
    p_leases text[],
    p_subject text,
    p_stuck boolean[]
)
returns boolean
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_worker_bytes constant int := 1000;
    -- of a lease, or of a queue without its names, with the indexes
    c_entry_bytes constant int := 300;
    c_name_copies constant int := 3; -- in the row, and in the half-filled pages of its index
    c_stop constant bigint := -1; -- as in log_recent_changes_v1
    c_now constant timestamptz := clock_timestamp();
    c_tenant constant text := queen.scope_tenant_v1();
    c_key constant bytea := queen.worker_key_v1(p_id);
    c_owner constant bytea := queen.worker_key_v1(p_subject);
    c_leases constant text[] := array(
        select distinct lease from unnest(p_leases) as lease order by lease
    );
    v_queues text[];
    v_groups text[];
    v_stuck boolean[];
    v_bytes int;
    v_old queen.workers;
begin
    set local synchronous_commit = off;

    -- 1. Record a stop. This ends the worker's polls on hosts that miss the wake-up.
    if p_state <> 'working' then
        insert into queen.log_wakeups (queue_id, group_id)
        values (encode(substr(c_key, 1, 16), 'hex')::uuid, c_stop);
    end if;

    -- 2. Merge repeated pairs of queue and group, and estimate the bytes that the worker needs.
    select array_agg(pair.queue order by pair.place), array_agg(pair.name order by pair.place),
           array_agg(pair.stuck order by pair.place),
           c_worker_bytes
               + sum(c_entry_bytes + c_name_copies * octet_length(pair.queue || pair.name))
               + c_entry_bytes * 2 ^ ceil(log(2, greatest(cardinality(c_leases), 4)))
    into v_queues, v_groups, v_stuck, v_bytes
    from (
        select sent.queue, sent.name, bool_or(sent.stuck) is true as stuck, min(sent.place) as place
        from unnest(p_queues, p_groups, p_stuck) with ordinality as sent (queue, name, stuck, place)
        group by sent.queue, sent.name
    ) as pair;

    -- 3. Write the worker's row, unless the worker has already stopped.
    insert into queen.workers (
        key, tenant, owner, id, kind, host, pid, concurrency, running, leases, state, started_at,
        seen_at, busy_at, stopping_at)
    values (c_key, c_tenant, c_owner, p_id, p_kind, p_host, p_pid, p_concurrency, p_running, '{}',
            p_state, c_now, c_now,
            case when p_state = 'working' and p_running >= p_concurrency then c_now end,
            case when p_state <> 'working' then c_now end)
    on conflict (key)
    do update
    set owner = c_owner,
        kind = p_kind,
        host = p_host,
        pid = p_pid,
        concurrency = p_concurrency,
        running = p_running,
        state = p_state,
        seen_at = c_now,
        busy_at = coalesce(excluded.busy_at, workers.busy_at),
        stopping_at = case when p_state <> 'working' then coalesce(workers.stopping_at, c_now) end,
        returned_at = case
            when queen.worker_is_lost_v1(workers.seen_at) then c_now
            else workers.returned_at
        end
    where workers.state <> 'stopped'
    returning workers.bytes, workers.leases
    into v_old.bytes, v_old.leases;
    if not found then
        return true;
    elsif v_bytes > v_old.bytes then
        -- 4. Reserve more bytes, and trim the tenant's list. That may delete this worker.
        update queen.workers
        set bytes = v_bytes
        where workers.key = c_key;
        if c_key = any (queen.workers_trim_v1(c_tenant)) then
            return false;
        end if;
    end if;

    -- 5. Update its leases if they have changed.
    if c_leases <> v_old.leases then
        update queen.workers
        set leases = c_leases
        where workers.key = c_key;
        delete from queen.worker_leases
        where worker_leases.lease
                  = any (array(select unnest(v_old.leases) except select unnest(c_leases)))
          -- the index by worker has every lease that an old snapshot keeps
          and (worker_leases.worker = c_key) is true;
        insert into queen.worker_leases (lease, worker)
        select unnest(c_leases), c_key
        on conflict
        do nothing;
    end if;

    -- 6. Replace its queues if they have changed.
    if (
        select array_agg(stored.queue order by stored.place) = v_queues
               and array_agg(stored.consumer_group order by stored.place) = v_groups
               and array_agg(stored.stuck order by stored.place) = v_stuck
        from queen.worker_queues as stored
        where stored.worker = c_key
    ) is not true
    then
        delete from queen.worker_queues where worker_queues.worker = c_key;
        insert into queen.worker_queues (worker, place, queue, consumer_group, stuck)
        select c_key, pair.place, pair.queue, pair.name, pair.stuck
        from unnest(v_queues, v_groups, v_stuck)
            with ordinality as pair (queue, name, stuck, place);
    end if;
    return true;
end
$$;
