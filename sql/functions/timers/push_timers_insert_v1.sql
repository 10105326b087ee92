-- push_timers_insert_v1: inserts the timers of pushed messages, or locks those that have their
-- keys.
--
-- Parameters: p_receipt_by_key  a fire leaves its receipt under the timer's key, not the
--                 transaction id
--             p_are_jobs  they are for job queues, which need not exist yet
-- Returns:    the message ids of the inserted timers, in the order of p_pushes
-- Tables:     log_timers (insert), queues (read)
-- Locks:      the log_timers rows, in the order of p_pushes
create or replace function queen.push_timers_insert_v1(
    p_pushes queen.timer_push[], p_receipt_by_key boolean, p_are_jobs boolean
)
returns uuid[]
language plpgsql
as $$
declare
    v_job_queues text[];
    v_inserted uuid[];
begin
    if not p_are_jobs then
        v_job_queues := array(
            select named.queue
            from (select distinct (unnest(p_pushes)).queue offset 0) as named
            where queen.queue_spread_v1(named.queue) < 0
        );
    end if;
    with inserted as (
        insert into queen.log_timers as t (
            queue, timer_key, partition, deliver_at, visible_at, txn, message_id, hash, blob,
            created_at, updated_at, push_digest, undelayed, in_flow, is_job)
        select p.queue, p.key, p.partition, p.deliver_at,
               case when p.flow ?| '{concurrency,after}' then 'infinity' else p.deliver_at end,
               p.txn, p.message_id, p.hash, p.blob, now(), now(),
               queen.push_digest_v1(
                   p.partition,
                   case when p_receipt_by_key then p.key else convert_from(p.txn, 'UTF8') end),
               p.undelayed, nullif(p.flow is not null, false),
               nullif(p_are_jobs or p.queue = any (v_job_queues), false)
        -- as a table, unnest would copy large payloads to a file
        from (select unnest(p_pushes) as push) as u
        cross join lateral (select (u.push).*) as p
        on conflict (queue, timer_key)
        do update
        set attempts = t.attempts
        where false
        returning t.message_id
    )
    select array(select i.message_id from inserted i)
    into v_inserted;
    return v_inserted;
end
$$;
