-- queue_room_take_v1: maxSize: whether the messages of these requests fit together. The caller then stores them in
-- the same transaction.
--
-- Parameters: as of queue_demands_v1
-- Raises:     55P03 if only room that queue_admit_v1 has promised is lacking
-- Algorithm:  locks the limited queues until the commit, and counts in a later statement, which sees what the
--             previous holder stored. It writes nothing, unless a host that calls queue_admit_v1 has a push under way.
-- Tables:     those of queue_demands_v1 and queue_load_v1 (read), queue_admissions (read, update)
-- Locks, in order: those of queue_limits_lock_v1, queue_admissions. The caller must hold no queue, group or partition.
create or replace function queen.queue_room_take_v1(p_queues text[], p_counts int[], p_requests int[], p_acked uuid[],
                                                    p_acked_by int[])
returns boolean
language plpgsql
set enable_seqscan = off
set enable_bitmapscan = off
set plan_cache_mode = force_generic_plan
set jit = off
as $$
declare
    v_ids uuid[];
    v_sizes bigint[];
    v_counts bigint[];
    v_queue record;
begin
    select array_agg(t.queue_id), array_agg(t.max_size), array_agg(t.pushed) into v_ids, v_sizes, v_counts
    from (select d.queue_id, d.max_size, sum(d.pushed) as pushed
          from queen.queue_demands_v1(p_queues, p_counts, p_requests, p_acked, p_acked_by) as d
          group by d.queue_id, d.max_size) as t;
    if v_ids is null then
        return true;
    end if;
    perform queen.queue_limits_lock_v1(v_ids);

    for v_queue in
        select u.id, u.count, u.max_size - coalesce(l.pending, 0) - u.count as spare,
               (select a.promised from queen.queue_admissions a
                where a.queue_id = u.id and a.expires_at > clock_timestamp()) - coalesce(l.pushed, 0) as promised
        from unnest(v_ids, v_sizes, v_counts) as u (id, max_size, count)
        left join queen.queue_load_v1(v_ids) as l on l.queue_id = u.id
    loop
        if v_queue.spare < 0 then
            return false;
        elsif v_queue.spare < v_queue.promised then
            raise exception 'the room in the queue is promised to another push' using errcode = '55P03';
        elsif v_queue.promised > 0 then
            update queen.queue_admissions a set promised = a.promised + v_queue.count where a.queue_id = v_queue.id;
        end if;
    end loop;
    return true;
end
$$;
