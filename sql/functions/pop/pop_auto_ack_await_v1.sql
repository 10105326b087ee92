-- pop_auto_ack_await_v1: waits for the turn of a claim with autoAck, whose partition another call
-- has locked, or has leased to decrypt its batch.
--
-- Parameters: by claim: p_claim_targets, p_auto_ack, p_workers
--             by target: p_queue_ids, p_partitions, p_groups
-- Returns:    whether it has locked a cursor
-- Algorithm:  a claim with autoAck leaves its partition free, so the next one can be served as soon
--             as that commits. The lock's queue makes workers and hosts take turns.
--             A cursor that has not moved for a second is held for another reason, or by a frozen
--             process. Waiting for it would take the connections from all other pops.
--             A lease holds no lock. Its waiters queue for an advisory lock, and the first of them
--             watches the cursor for at most 0.1 s.
-- Tables:     log_consumers, those of log_pop_pending_v2 (read)
-- Locks, in order: behind a lease, the cursor's advisory lock; one row of log_consumers FOR UPDATE.
--             It waits at most 0.1 s for each. The caller must have claimed nothing.
create or replace function queen.pop_auto_ack_await_v1(
    p_claim_targets int[], p_auto_ack boolean[], p_workers text[], p_queue_ids uuid[],
    p_partitions text[], p_groups text[]
)
returns boolean
language plpgsql
set lock_timeout = '100ms'
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    v_wanted record;
    v_until timestamptz;
begin
    select pending.partition_id, p_groups[wanted.target] as consumer_group,
           pending.holder is not null as leased
    into v_wanted
    from (
        select distinct claim.target
        from unnest(p_claim_targets, p_auto_ack, p_workers) as claim (target, auto_ack, worker)
        where (claim.auto_ack or queen.lease_is_of_auto_ack_v1(claim.worker))
          and claim.target is not null
    ) as wanted
    cross join lateral queen.log_pop_pending_v2(
        array[p_queue_ids[wanted.target]], p_partitions[wanted.target], p_groups[wanted.target],
        c_now, p_want => 1) as pending
    cross join lateral queen.log_cursor_v1(pending.partition_id, p_groups[wanted.target]) as moving
    where case
              when queen.lease_is_of_auto_ack_v1(pending.holder)
                  then queen.log_auto_ack_turn_runs_v1(
                      pending.partition_id, moving.consumer_group, c_now)
              else pending.claimable_at < c_now
                  and pending.sure > 0
                  and moving.released_at > c_now - interval '1 second'
          end
    limit 1;
    if not found then
        return false;
    end if;
    -- A claim that has lost a race can keep the row's lock, which would hold up the lease's commit.
    if v_wanted.leased and pg_current_xact_id_if_assigned() is not null then
        return false;
    end if;
    begin
        if v_wanted.leased then
            perform pg_advisory_xact_lock(hashtextextended(
                'turn/' || v_wanted.partition_id || '/' || v_wanted.consumer_group, 42));
            v_until := clock_timestamp() + interval '100 milliseconds';
            while queen.log_auto_ack_turn_runs_v1(
                v_wanted.partition_id, v_wanted.consumer_group, c_now)
            loop
                if clock_timestamp() > v_until then
                    return false;
                end if;
                perform pg_sleep(0.001);
            end loop;
        end if;
        perform queen.log_cursors_lock_v1(
            array[v_wanted.partition_id], array[v_wanted.consumer_group]);
        return true;
    exception when lock_not_available then
        return false;
    end;
end
$$;
