-- job_keys_hold_v1: keeps the jobs that wait under these keys from starting before the commit.
--
-- Parameters: aligned
-- Returns:    false if one of them no longer waits, or may be starting
-- Tables:     job_keys, those of job_key_state_v1 (read)
-- Locks:      their timers, queues and job cursors. That is out of order, so it waits at most 0.2 s
--             for each.
create or replace function queen.job_keys_hold_v1(p_digests bytea[], p_message_ids uuid[])
returns boolean
language plpgsql
set lock_timeout = '200ms'
as $$
declare
    v_key queen.job_keys;
begin
    for v_key in
        select k.*
        from (select distinct * from unnest(p_digests, p_message_ids) as u (digest, id)) as u
        left join lateral queen.job_key_row_v1(u.digest) as k on k.message_id = u.id
        order by k.queue
    loop
        perform
        from queen.log_timers_waiting_v1(v_key.queue, null, v_key.hash) as w
        cross join lateral (
            select
            from queen.log_timers x
            where x.queue = v_key.queue collate "C"
              and x.timer_key = w.timer_key collate "C"
              and x.hash = v_key.hash
            for share
        ) as t;
        if not found then
            perform from queen.queues q where q.name = v_key.queue for key share;
            perform queen.log_cursors_lock_v1(
                array_agg(queen.job_partition_of_v1(q.id)), array_agg(g.consumer_group))
            from queen.queues q, queen.job_groups_v1(q.id) as g
            where q.name = v_key.queue;
        end if;
        if v_key.queue is null or queen.job_key_state_v1(v_key, v_key.due_at) <> 'waiting' then
            return false;
        end if;
    end loop;
    return true;
exception when lock_not_available then
    return false;
end
$$;
