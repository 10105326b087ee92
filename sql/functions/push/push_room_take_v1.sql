-- push_room_take_v1: maxSize: which segments with a vouch fit. The caller then stores them
-- in the same transaction.
--
-- Parameters: p_partition_ids, p_counts  the fields of queen.segments
-- Returns:    p_partition_ids, with NULL for all segments of a queue that lacks the room for them
--                 together.
--             All are NULL once log_push_outcome_v1 has reported on this request id.
-- Algorithm:  as queue_room_take_v1. From here on, the transaction waits at most 0.1 s for a lock.
--             What fits is recorded as an addition, even if the caller then leaves a segment out.
-- Tables:     log_catalog, queues, request_outcomes (read), those of queue_size_v1 and
--             queue_size_add_v1
-- Locks, in order: advisory (request id), those of queue_limits_lock_v1. The caller must hold no
--             queue, group or partition.
create or replace function queen.push_room_take_v1(
    p_partition_ids uuid[], p_counts int[], p_request_id uuid
)
returns uuid[]
language plpgsql
as $$
declare
    c_wait constant text := set_config('lock_timeout', '100ms', true);
    v_queue_ids uuid[]; -- by segment
    v_locked boolean;
    v_queue record;
    v_segments int[];
    v_enough bigint;
    i int;
    v_void text; -- unlike perform, an assignment starts no plan
begin
    v_void := pg_advisory_xact_lock(hashtextextended('queen.request/' || p_request_id, 42));
    v_queue_ids := array(
        select (select k.queue_id from queen.log_catalog_v1(u.id) as k)
        from unnest(p_partition_ids) as u (id)
    );
    v_locked := queen.queue_limits_lock_v1(v_queue_ids, c_wait);
    for v_queue in
        select q.id, q.max_size,
               exists (
                   select from queen.request_outcomes o where o.request_id = p_request_id
               ) as reported
        from queen.queues q
        where q.id = any (v_queue_ids)
    loop
        v_segments := array_positions(v_queue_ids, v_queue.id);
        v_enough := v_queue.max_size;
        foreach i in array v_segments loop
            v_enough := v_enough - p_counts[i];
        end loop;
        if not v_queue.reported then
            continue when v_queue.max_size <= 0;
            if queen.queue_size_v1(v_queue.id, v_enough, v_locked) <= v_enough then
                v_void := queen.queue_size_add_v1(v_queue.id, v_queue.max_size - v_enough);
                continue;
            end if;
        end if;
        foreach i in array v_segments loop
            p_partition_ids[i] := null;
        end loop;
    end loop;
    return p_partition_ids;
end
$$;
