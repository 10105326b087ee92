-- job_key_state_v1: what has become of the job that a key points to.
--
-- Returns:    waiting: it will start in every group, and is due by p_due_at; missing: it is not stored; or else passed
-- Tables:     queues, log_timers, cancelled_timers, those of log_txn_find_v1 and job_status_v1 (read)
-- Locks:      none
create or replace function queen.job_key_state_v1(p_key queen.job_keys, p_due_at timestamptz)
returns text
language plpgsql stable
as $$
declare
    c_queue_id constant uuid := (select q.id from queen.queues q where q.name = p_key.queue);
    c_jobs constant uuid := queen.job_partition_of_v1(c_queue_id);
    v_at timestamptz;
    v_offset bigint;
begin
    select t.visible_at into v_at from queen.log_timers t
    where t.queue = p_key.queue collate "C" and t.hash = p_key.hash and t.push_digest is not null and t.partition = 'Default';
    if found then -- a delay counts from a moment after its claim
        return case when v_at <= p_due_at or (p_key.due_at <= p_due_at and v_at < p_key.due_at + interval '1 second') then 'waiting' else 'passed' end;
    end if;
    select f.found into v_offset
    from queen.log_txn_find_v1(c_jobs, array[p_key.hash], queen.log_offset_at_v1(c_jobs, p_key.due_at) + 1, null, null) as f;
    if not found then
        return case when exists (select from queen.cancelled_timers t where t.queue_id = c_queue_id and t.message_id = p_key.message_id)
                    then 'passed' else 'missing' end;
    end if;
    return (select case when bool_and((s.state = 'ready' and s.attempts = 0) is true) then 'waiting' else 'passed' end
            from (select) as one
            left join queen.job_groups_v1(c_queue_id) as g on true
            cross join lateral queen.job_status_v1(queen.job_group_v1(c_queue_id, g.consumer_group), 'log', c_jobs, v_offset, clock_timestamp()) as s);
end
$$;
