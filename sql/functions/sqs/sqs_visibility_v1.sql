-- sqs_visibility_v1: makes single messages visible again so many seconds from now, earlier or later
-- than their leases say.
--
-- Parameters: p_queue  a stored name; the others by receipt handle, aligned
-- Returns:    a row for each handle that has applied. frees: a message or a place is free earlier
--             than before.
-- Algorithm:  a job must carry the handle's lease id, even if that has expired. An ordered cursor
--             must be held by it.
--             0 ends the lease as an ack with retry does, so it is no failure and no expiry. Any
--             other value moves the lease's end, and the expiry of such a job does not count for
--             maxDeliveries, because clients also use it as a backoff.
--             An ordered cursor has no such mark, so it forgets its earlier expiries instead.
--             An expired job may have lost its place under maxConcurrency, so there it waits
--             without a lease.
-- Tables:     log_jobs, log_consumers (update), those of sqs_cursors_lock_v1, job_attempt_add_v1
--             and job_cursor_settle_v1
-- Locks, in order: those of sqs_cursors_lock_v1, log_jobs FOR UPDATE ascending by key
create or replace function queen.sqs_visibility_v1(
    p_queue text, p_ids uuid[], p_offsets bigint[], p_workers text[], p_seconds int[]
)
returns table (ordinal int, frees boolean)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_group constant text := '__QUEUE_MODE__';
    v_handle record;
    v_cursor queen.log_consumers;
    v_job queen.log_jobs;
    v_now timestamptz;
    v_end timestamptz;
    v_releases boolean;
begin
    -- 1. Lock the cursors of all handles.
    for v_handle in
        select locked.*,
               p_offsets[locked.ordinal] as off,
               p_workers[locked.ordinal] as worker,
               p_seconds[locked.ordinal] as seconds,
               queen.job_offset_v1(p_ids[locked.ordinal]) is null as ordered
        from queen.sqs_cursors_lock_v1(p_queue, p_ids, p_offsets) as locked
    loop
        -- 2. Lock the message's row of log_jobs, if it has one with the handle's lease id.
        ordinal := v_handle.ordinal;
        v_job := queen.sqs_job_lock_v1(
            v_handle.group_id, v_handle.partition_id, v_handle.off, v_handle.worker);
        v_now := clock_timestamp();
        v_end := v_now + make_interval(secs => v_handle.seconds);

        -- 3. Move or end the lease of an ordered cursor. A job's lease is only in its row.
        if v_handle.ordered then
            select * into v_cursor from queen.log_cursor_v1(v_handle.partition_id, c_group);
            if not queen.lease_is_held_v1(v_cursor, v_handle.worker, v_now) then
                frees := false;
                if v_handle.seconds = 0
                    and v_cursor.released_worker = v_handle.worker
                    and (v_cursor.released_signal = 'retry' or v_job.due_at is not null)
                then
                    return next; -- a repeat
                end if;
                continue;
            elsif v_handle.seconds > 0 then
                update queen.log_consumers consumer
                set lease_expires_at = v_end,
                    expiries = case
                        when (consumer.expiries).head is not null
                            then row(
                                (consumer.expiries).head,
                                0, 0, null, false, -- total, alone, single_upto, exhausted
                                (consumer.expiries).spans,
                                null)::queen.lease_expiries
                    end,
                    shelved = queen.log_unshelve_v1(row(consumer.*))
                where consumer.partition_id = v_handle.partition_id
                  and consumer.consumer_group = c_group
                  and consumer.generation = v_cursor.generation;
            elsif not queen.lease_is_retry_v1(v_cursor) then
                perform queen.ack_release_v1(
                    v_cursor, v_handle.worker, v_cursor.committed, v_cursor.committed, 'retry',
                    v_handle.off, p_error => null, p_now => v_now, p_pause => '0');
            end if;
            frees := v_end < v_cursor.lease_expires_at;
        else
            continue when v_job.due_at is null;
            frees := v_end < v_job.due_at or v_handle.seconds = 0;
        end if;

        -- 4. Make the row of a job or retry due at the new time. Its lease ends with 0 seconds,
        --    or if it has expired under maxConcurrency.
        if v_job.due_at is not null then
            v_releases :=
                v_job.leased_at is not null
                and (v_handle.seconds = 0
                     or (v_job.due_at < v_now
                         and (queen.options_in_force_v1(v_handle.queue, c_group)).max_concurrency
                             > 0) is true);
            if v_releases then
                perform queen.job_attempt_add_v1(v_handle.queue, v_job, 'postponed');
            elsif v_job.leased_at is null then
                perform queen.retry_tallies_void_v1(v_handle.group_id);
            end if;
            update queen.log_jobs job
            set due_at = v_end,
                alone = false,
                renews = null,
                leased_at = case when not v_releases then job.leased_at end,
                ended_at = case when v_releases then v_now else job.ended_at end
            where job.group_id = v_handle.group_id
              and job.partition_id = v_handle.partition_id
              and job."offset" = v_handle.off;
            perform queen.job_cursor_settle_v1(
                v_handle.partition_id, c_group, v_handle.group_id, v_end, v_handle.off);
        end if;
        return next;
    end loop;
end
$$;
