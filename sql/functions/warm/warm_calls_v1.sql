-- warm_calls_v1: makes the usual calls of a lane for one kind of queue. warm_session_v1 rolls them
-- back.
--
-- Parameters: p_lane  push, pop, ack or flusher; p_jobs  as of warm_queue_v1
-- Algorithm:  it calls entry points and has no planner settings, so the plans are those that a
--             request would make.
--             A call needs rows only to reach its later statements. Those of the flusher have one
--             statement each.
-- Tables:     those of the calls
-- Locks:      only on the rows of its own queue
create or replace function queen.warm_calls_v1(p_lane text, p_jobs boolean)
returns void
language plpgsql
as $$
declare
    c_hash constant bytea[] := array[decode(repeat('00', 16), 'hex')];
    c_bytes constant int := 1 << 20;
    q record;
    v_segments queen.segments;
begin
    if p_lane = 'flusher' and p_jobs then
        perform queen.job_complete_v1('{}', '{}', '{}', '{}', '{}', '{}', '{}');
        return;
    elsif p_lane = 'flusher' then
        perform queen.log_ack_multi_v2('{}', '{}', '{}', '{}', '{}', '{}');
        perform queen.log_ack_lease_v1(
            '{}', '{}', '{}', '{}', '{}', '{}', '{}', '{}', '{}', c_bytes);
        perform queen.log_ack_completed_v1('{}', '{}', '{}', '{}', '{}');
        return;
    end if;

    q := queen.warm_queue_v1(p_jobs);
    v_segments := queen.segments_by_id_v1(q.ids, '{1}', c_hash);
    if p_lane = 'push' then
        perform queen.log_push_multi_v1(
            queen.segments_by_name_v1(q.queues, '{other}', '{1}', c_hash), '{x}', null, false,
            p_tell => 1,
            p_unlimited => true)
        from generate_series(1, 2);
        for n in
            1 .. 2
        loop -- one job, and several
            perform queen.log_push_lease_v1(
                queen.segments_by_id_v1(
                    q.ids, array[n], array[decode(repeat('00', 16 * n), 'hex')]),
                '{x}', null, '{g}', '{1}', '{0}', '{w}',
                p_jobs => '{1}',
                p_awaited => '{1}',
                p_spare => '{0}');
        end loop;
    elsif p_lane = 'pop' then
        for n in
            1 .. 3
        loop -- the general claim, the short one of a job, and one that finds nothing
            if n < 3 then
                perform queen.log_allocate_v1(v_segments, '{x}', null);
            end if;
            perform queen.log_pop_ready_v1(q.queues, '{g}', 100, '{-infinity}');
            perform queen.log_pop_multi_v1(
                q.queues, '{null}', '{g}', '{1}', '{1}', '{0}', '{w}', '{f}', '{all}', '{""}',
                p_most_bytes => c_bytes,
                p_one_job => p_jobs and n > 1);
        end loop;
        if not p_jobs then
            perform queen.log_pop_one_v1('{1}', q.ids, '{g}', '{1}', '{0}', '{w}', '{f}', q.queues);
            perform queen.log_pop_batch_v1(
                '{1}', q.ids, '{g}', '{2}', '{0}', '{w}', '{f}', q.queues);
        end if;
    elsif p_jobs then
        perform queen.job_ack_v1(q.ids[1], 'g', 'w', '{0}', c_hash, '{failed}', null, null);
    else
        perform queen.log_allocate_v1(v_segments, '{x}', null);
        perform queen.log_pop_one_v1('{1}', q.ids, '{g}', '{1}', '{0}', '{w}', '{f}', q.queues);
        perform queen.log_ack_by_hash_v1(q.ids[1], 'g', 'w', c_hash, '{failed}');
    end if;
end
$$;
