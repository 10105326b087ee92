-- pop_auto_ack_await_v1: waits for the turn of a claim with autoAck, whose partition another call
-- has locked.
--
-- Parameters: by claim: p_claim_targets, p_auto_ack
--             by target: p_queue_ids, p_partitions, p_groups
-- Returns:    whether it has locked a cursor
-- Algorithm:  a claim with autoAck leaves its partition free, so the next one can be served as soon
--             as that commits. The lock's queue makes workers and hosts take turns.
--             A cursor that has not moved for a second is held for another reason, or by a frozen
--             process. Waiting for it would take the connections from all other pops.
-- Tables:     log_consumers, those of log_pop_pending_v2 (read)
-- Locks:      one row of log_consumers FOR UPDATE, waiting at most 0.1 s. The caller must have
--             claimed nothing.
create or replace function queen.pop_auto_ack_await_v1(
    p_claim_targets int[], p_auto_ack boolean[], p_queue_ids uuid[], p_partitions text[],
    p_groups text[]
)
returns boolean
language plpgsql
set lock_timeout = '100ms'
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    v_wanted record;
begin
    select pending.partition_id, p_groups[wanted.target] as consumer_group
    into v_wanted
    from (
        select distinct claim.target
        from unnest(p_claim_targets, p_auto_ack) as claim (target, auto_ack)
        where claim.auto_ack and claim.target is not null
    ) as wanted
    cross join lateral queen.log_pop_pending_v2(
        array[p_queue_ids[wanted.target]], p_partitions[wanted.target], p_groups[wanted.target],
        c_now, p_want => 1) as pending
    cross join lateral queen.log_cursor_v1(pending.partition_id, p_groups[wanted.target]) as moving
    where pending.claimable_at < c_now
      and pending.sure > 0
      and moving.released_at > c_now - interval '1 second'
    limit 1;
    if not found then
        return false;
    end if;
    begin
        perform queen.log_cursors_lock_v1(
            array[v_wanted.partition_id], array[v_wanted.consumer_group]);
        return true;
    exception when lock_not_available then
        return false;
    end;
end
$$;
