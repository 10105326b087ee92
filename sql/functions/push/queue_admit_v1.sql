-- queue_admit_v1: maxSize for hosts of the previous release: reserves room for a request in all of its queues, or in none.
--
-- Parameters: p_queues, p_counts  aligned: stored names, which may repeat, and messages
--             p_acked  partitions that the request acks
-- Returns:    no row if it is admitted, else a queue without room. If pending + pushed is within max_size, only
--             pushes in flight are in the way, and the caller asks again.
-- Algorithm:  what is promised but not received yet is in flight. Duplicates and failed pushes never arrive, so
--             the promise lapses two seconds after the last admission.
-- Tables:     queue_admissions (insert, update); those of queue_demands_v1 and queue_load_v1 (read)
-- Locks, in order: those of queue_limits_lock_v1, queue_admissions ascending by queue id; a new row takes its queue KEY SHARE
create or replace function queen.queue_admit_v1(p_queues text[], p_counts int[], p_acked uuid[])
returns table (queue text, max_size bigint, pending bigint, pushed bigint)
language plpgsql
as $$
#variable_conflict use_column
declare
    v_pushed_by constant int[] := array_fill(0, array[cardinality(p_queues)]);
    v_acked_by constant int[] := array_fill(0, array[cardinality(p_acked)]);
    v_id uuid;
    v_received bigint;
    v_promised bigint;
    v_ids uuid[];
    v_promises bigint[];
begin
    perform queen.queue_limits_lock_v1(array(select distinct d.queue_id
                                             from queen.queue_demands_v1(p_queues, p_counts, v_pushed_by, p_acked, v_acked_by) as d));
    for v_id, queue, max_size, pushed in
        select d.queue_id, queen.name_plain_v1(d.queue), d.max_size, d.pushed
        from queen.queue_demands_v1(p_queues, p_counts, v_pushed_by, p_acked, v_acked_by) as d
        order by d.queue_id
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
