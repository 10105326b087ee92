-- job_key_state_v1: whether the job that a key points to can stand for a push that is due at
-- p_due_at.
--
-- Returns:    waiting  it can, because it will start in every group and is due in time
--             apart    it will start in every group, but can only stand for a push with another
--                 time
--             missing  it is not stored
--             passed   it can stand for no push
-- Algorithm:  an age limit counts from the job's entry into the log. The job must leave a push nine
--             tenths of that limit.
--             Absent groups count too: the job may be older than their start.
-- Tables:     queues, log_timers, cancelled_timers, log_segments, those of job_key_offset_v1 and
--             job_status_v1 (read)
-- Locks:      none
create or replace function queen.job_key_state_v1(p_key queen.job_keys, p_due_at timestamptz)
returns text
language plpgsql stable
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    v_queue_id uuid;
    v_slack interval; -- NULL = no age limit
    v_jobs uuid;
    v_at timestamptz;
    v_offset bigint;
begin
    select q.id, queen.job_age_limit_v1(q) / 10
    into v_queue_id, v_slack
    from queen.queues q
    where q.name = p_key.queue;
    -- Another push may have used the id. A timer that was set again has a new message id.
    select t.visible_at
    into v_at
    from queen.log_timers_pushed_v1(p_key.queue, p_key.hash) as t
    where t.partition = 'Default'
      and (t.message_id = p_key.message_id or t.updated_at > t.created_at);
    if found
    then -- a delay counts from a moment after its claim
        return case
            when p_due_at > greatest(v_at, c_now) + v_slack then 'apart'
            when v_at <= p_due_at
                or (p_key.due_at <= p_due_at and v_at < p_key.due_at + interval '1 second')
                then 'waiting'
            else 'apart'
        end;
    end if;
    v_jobs := queen.job_partition_of_v1(v_queue_id);
    v_offset := queen.job_key_offset_v1(p_key, v_jobs);
    if v_offset is null then
        return case
            when exists (
                    select
                    from queen.cancelled_timers t
                    where t.queue_id = v_queue_id and t.message_id = p_key.message_id
                )
                then 'passed'
            else 'missing'
        end;
    end if;
    if v_slack is not null then
        select h.created_at
        into v_at
        from queen.log_head_v1(v_jobs, v_offset) as h;
    end if;
    return (
        with subscribers as materialized (select * from queen.job_subscribers_v1(v_queue_id))
        select case
            when not bool_and((s.state in ('ready', 'scheduled') and s.attempts = 0) is true)
                or c_now > v_at + v_slack
                then 'passed'
            when p_due_at > v_at + v_slack then 'apart'
            else 'waiting'
        end
        from (
            select subscribers.member from subscribers
            union all
            select queen.job_group_v1(v_queue_id, null)
            where not exists (select from subscribers where not subscribers.is_absent)
        ) as g
        cross join lateral queen.job_status_v1(g.member, 'log', v_jobs, v_offset, c_now) as s
    );
end
$$;
