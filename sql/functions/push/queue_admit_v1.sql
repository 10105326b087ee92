-- queue_admit_v1: maxSize: reserves room for a request in all of its queues, or in none.
--
-- Parameters: p_queues, p_counts  aligned: stored names, which may repeat, and messages
--             p_acked  partitions that the request acks. Their queues are exempt: a consumer that pushes back
--                      into its own queue could otherwise never drain it.
-- Returns:    no row if it is admitted, else a queue without room. If pending + pushed is within max_size, only
--             pushes in flight are in the way, and the caller asks again.
-- Algorithm:  what is promised but not received yet is in flight. Duplicates and failed pushes never arrive, so
--             the promise lapses two seconds after the last admission.
-- Tables:     queue_admissions (insert, update); queues, those of queue_load_v1 (read)
-- Locks:      queue_admissions ascending by queue id; a new row takes its queue KEY SHARE
create or replace function queen.queue_admit_v1(p_queues text[], p_counts int[], p_acked uuid[])
returns table (queue text, max_size bigint, pending bigint, pushed bigint)
language plpgsql
as $$
#variable_conflict use_column
declare
    v_id uuid;
    v_received bigint;
    v_promised bigint;
    v_ids uuid[];
    v_promises bigint[];
begin
    for v_id, queue, max_size, pushed in
        select q.id, queen.name_plain_v1(q.name), q.max_size, sum(u.count)
        from unnest(p_queues, p_counts) as u (name, count)
        join queen.queues q on q.name = u.name
        where q.max_size > 0 and queen.queue_enforces_v1(q.enforce, 'maxSize')
          and not exists (select from unnest(p_acked) as a (id), queen.log_catalog_v1(a.id) as k where k.queue_id = q.id)
        group by q.id order by q.id
    loop
        insert into queen.queue_admissions as a (queue_id) values (v_id)
        on conflict (queue_id) do update set promised = a.promised
        returning case when a.expires_at > clock_timestamp() then a.promised end into v_promised;
        select coalesce(sum(l.pending), 0), coalesce(sum(l.pushed), 0) into pending, v_received
        from queen.queue_load_v1(array[v_id]) as l;
        v_promised := greatest(v_promised, v_received) + pushed;
        if pending + v_promised - v_received > max_size then
            return next;
            return;
        end if;
        v_ids := v_ids || v_id;
        v_promises := v_promises || v_promised;
    end loop;
    update queen.queue_admissions a
    set promised = u.promised, expires_at = clock_timestamp() + interval '2 seconds'
    from unnest(v_ids, v_promises) as u (id, promised)
    where a.queue_id = u.id;
end
$$;
