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
    h record;
    v_cursor queen.log_consumers;
    v_job queen.log_jobs;
    v_now timestamptz;
    v_end timestamptz;
    v_releases boolean;
begin
    for h in
        select k.*,
               p_offsets[k.ordinal] as off,
               p_workers[k.ordinal] as worker,
               p_seconds[k.ordinal] as seconds,
               queen.job_offset_v1(p_ids[k.ordinal]) is null as ordered
        from queen.sqs_cursors_lock_v1(p_queue, p_ids, p_offsets) as k
    loop
        ordinal := h.ordinal;
        v_job := queen.sqs_job_lock_v1(h.group_id, h.partition_id, h.off, h.worker);
        v_now := clock_timestamp();
        v_end := v_now + make_interval(secs => h.seconds);
        if h.ordered then
            select * into v_cursor from queen.log_cursor_v1(h.partition_id, c_group);
            if not queen.lease_is_held_v1(v_cursor, h.worker, v_now) then
                frees := false;
                if h.seconds = 0
                    and v_cursor.released_worker = h.worker
                    and (v_cursor.released_signal = 'retry' or v_job.due_at is not null)
                then
                    return next; -- a repeat
                end if;
                continue;
            elsif h.seconds > 0 then
                update queen.log_consumers c
                set lease_expires_at = v_end,
                    expiries = case
                        when (c.expiries).head is not null
                            then row(
                                (c.expiries).head, 0, 0, null, false,
                                (c.expiries).spans)::queen.lease_expiries
                    end,
                    shelved = queen.log_unshelve_v1(row(c.*))
                where c.partition_id = h.partition_id
                  and c.consumer_group = c_group
                  and c.generation = v_cursor.generation;
            elsif not queen.lease_is_retry_v1(v_cursor) then
                perform queen.ack_release_v1(
                    v_cursor, h.worker, v_cursor.committed, v_cursor.committed, 'retry', h.off,
                    null, v_now, '0');
            end if;
            frees := v_end < v_cursor.lease_expires_at;
        else
            continue when v_job.due_at is null;
            frees := v_end < v_job.due_at or h.seconds = 0;
        end if;

        if v_job.due_at is not null then
            v_releases := v_job.leased_at is not null
            and (h.seconds = 0 or (v_job.due_at < v_now and (h.queue).max_concurrency > 0) is true);
            if v_releases then
                perform queen.job_attempt_add_v1(h.queue, v_job, 'postponed');
            elsif v_job.leased_at is null then
                perform queen.retry_tallies_void_v1(h.group_id);
            end if;
            update queen.log_jobs j
            set due_at = v_end,
                alone = false,
                renews = null,
                leased_at = case when not v_releases then j.leased_at end,
                ended_at = case when v_releases then v_now else j.ended_at end
            where j.group_id = h.group_id
              and j.partition_id = h.partition_id
              and j."offset" = h.off;
            perform queen.job_cursor_settle_v1(h.partition_id, c_group, h.group_id, v_end, h.off);
        end if;
        return next;
    end loop;
end
$$;
