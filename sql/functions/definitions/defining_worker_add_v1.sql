-- defining_worker_add_v1: records that a worker has definitions for these queues.
--
-- Parameters: p_uptime_ms  how long it has run; only its first call counts
-- Returns:    its row
-- Raises:     SQLSTATE 22023 if it has too many queues
-- Tables:     defining_workers (insert, update), queues, queue_definitions (read)
-- Locks:      its row
create or replace function queen.defining_worker_add_v1(
    p_id text, p_uptime_ms bigint, p_queues text[]
)
returns queen.defining_workers
language plpgsql
as $$
declare
    c_most_queues constant int := 10000;
    c_now constant timestamptz := clock_timestamp();
    v_started_at timestamptz;
    v_worker queen.defining_workers;
begin
    -- A start in the future means that the clock was set back. This worker still comes after it.
    select coalesce(
        max(d.started_at) + interval '1 ms', statement_timestamp() - p_uptime_ms * interval '1 ms')
    into v_started_at
    from queen.queues q
    join queen.queue_definitions d on d.queue_id = q.id
    where q.name = any (p_queues) and d.started_at > c_now;

    insert into queen.defining_workers as w (key, tenant, queues, started_at, sent_at)
    values (queen.worker_key_v1(p_id), queen.scope_tenant_v1(), p_queues, v_started_at, c_now)
    on conflict (key)
    do update
    set queues = array(select distinct unnest(w.queues || p_queues)), sent_at = c_now
    returning w.*
    into v_worker;
    if cardinality(v_worker.queues) > c_most_queues then
        raise exception 'queues: a worker can define at most %', c_most_queues
            using errcode = '22023';
    end if;
    return v_worker;
end
$$;
