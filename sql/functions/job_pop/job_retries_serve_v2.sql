-- job_retries_serve_v2: gives each claim a due retry of one of its ordered partitions, if there is
-- one. That uses up the claim.
--
-- Parameters and result: as log_pop_serve_v1
-- Algorithm:  the retry is leased together with its cursor. It waits while an earlier delivery of
--             the partition is unfinished, because the cursor keeps the counts of that, and when it
--             is the turn of a new message. Replays go in the order of replay_first_v1. That of
--             a set-aside message waits for the messages before it.
-- Tables:     queues, consumer_groups_metadata, log_groups, log_partitions (read), log_consumers
--             (update), those of replay_first_v1 and job_redeliver_v2
-- Locks, in order: log_consumers FOR UPDATE SKIP LOCKED, those of job_redeliver_v2: never waits.
create or replace function queen.job_retries_serve_v2(
    p_claims int[],
    p_partition_ids uuid[],
    p_groups text[],
    p_queues text[],
    p_pops queen.pop_requests
)
returns setof queen.served_segment
language plpgsql
as $$
#variable_conflict use_column
declare
    c_now constant timestamptz := clock_timestamp();
    v_served int[] := '{}';
    v_group text;
    v_seen record;
    v_out queen.served_segment;
    v_cursor queen.log_consumers;
    v_replay record;
    v_change bigint;
    v_seconds int;
    v_worker text;
begin
    v_out.more := true;

    -- 1. Visit the ordered cursors that may have a due retry, in the order of the request.
    for v_out.claim, v_out.partition_id, v_group, v_out.rank in
        select request.*
        from unnest(p_claims, p_partition_ids, p_groups)
            with ordinality as request (claim, id, name, rank)
        cross join lateral queen.log_cursor_v1(request.id, request.name) as consumer
        where consumer.jobs_floor < c_now
          and not queen.job_cursor_is_v1(consumer.partition_id, consumer.consumer_group)
        order by request.rank
    loop
        continue when v_out.claim = any (v_served);
        -- 2. Lock the cursor. Skip it if something holds it, a delivery is unfinished, or it is the
        -- turn of a new message.
        select queue, log_group.id as group_id, log_partition.name, locked.cursor, new_message.waits
        into v_seen
        from (select v_out.partition_id as id, v_out.claim as number) as request
        cross join lateral (
            select candidate as cursor
            from queen.log_consumers candidate, queen.claim_hold_v1(candidate, c_now) as hold
            where candidate.ctid = (
                      select cursor_row.place
                      from queen.log_cursor_row_v1(request.id, v_group) as cursor_row
                  )
              and hold.reason is null
            for update of candidate skip locked
        ) as locked
        cross join lateral queen.log_partition_v1(request.id) as log_partition
        join queen.queues queue
            on queue.id = log_partition.queue_id
            and queue.name = coalesce(p_queues[request.number], queue.name)
        join lateral queen.log_group_v1(queue.id, v_group) as log_group
            on log_group.id <= (locked.cursor).epoch
        left join lateral (
            select true as waits
            from (
                     select greatest((locked.cursor).committed + 1, log_partition.log_start) as head
                 ) as unread,
                 queen.log_head_v1(log_partition.id, unread.head) as segment,
                 queen.claim_hold_v1(
                     locked.cursor, c_now, queue,
                     log_partition.last_offset - unread.head + 1,
                     segment.created_at) as hold
            where unread.head <= log_partition.last_offset
              and hold.reason is null
              and log_group.keeps_state is null
        ) as new_message on true
        where (new_message.waits and queen.cursor_owes_turn_v1(locked.cursor)) is not true
          and (greatest((locked.cursor).attempt_offset, (locked.cursor).batch_end)
                   > (locked.cursor).committed
               and log_partition.last_offset
                   >= greatest((locked.cursor).committed + 1, log_partition.log_start)) is not true
          and (p_queues is null
               or exists (
                   select
                   from queen.log_plain_claim_v1(queue.id, queue.name, v_group, p_seconds => 0)
               ));
        continue when not found;
        v_cursor := v_seen.cursor;

        -- 3. Lease the oldest due row. Among replays, the search begins at the first one, which is
        -- locked here so that it is not skipped.
        if (queen.options_in_force_v1(v_seen.queue, v_group)).retry_mode
                is distinct from 'later'
        then
            v_replay := queen.replay_first_v1(v_cursor.partition_id, v_group, v_cursor.jobs_floor);
            continue when v_seen.waits and v_cursor.set_aside @> v_replay."offset";
            if v_replay."offset" is not null then
                perform
                from queen.log_jobs job
                where job.group_id = v_seen.group_id
                  and job.partition_id = v_cursor.partition_id
                  and job."offset" = v_replay."offset"
                  and (job.due_at < c_now) is true
                for update skip locked;
                continue when not found;
                v_cursor.jobs_floor := v_replay.due_at;
            end if;
        end if;
        select retry."offset", retry.lease_seconds, retry.attempt, retry.base_offset,
               retry."offset" - retry.base_offset, retry.take, retry.created_at, retry.blob,
               retry.last_error
        into v_out.batch_end, v_out.lease_seconds, v_out.attempt, v_out.base_offset,
             v_out.start_idx, v_out.take, v_out.created_at, v_out.blob, v_out.last_error
        from queen.job_redeliver_v2(
            v_seen.queue, v_cursor, v_seen.group_id, c_now, array[v_out.claim], p_pops) as retry;
        -- 4. Lease the cursor with it. If no row was leased, bring the cursor into line instead.
        if v_out.take >= 0 and not p_pops.auto_ack[v_out.claim] then
            v_change := nextval('queen.log_cursor_changes');
            v_seconds := v_out.lease_seconds;
            v_worker := p_pops.workers[v_out.claim];
            update queen.log_consumers consumer
            set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from,
                 released_at, committed, batch_retry_count, attempt_offset, attempt_count,
                 total_consumed, lease_conflated, sizing, expiries_since_late_ack)
                    = (
                        select *
                        from queen.cursor_leased_v1(
                            row(consumer.*), c_now, v_worker, v_seconds,
                            p_from => -1,
                            p_upto => consumer.committed)
                    ),
                last_change = v_change,
                generation = queen.cursor_generation_v1(row(consumer.*), v_change)
            where consumer.partition_id = v_cursor.partition_id
              and consumer.consumer_group = v_group
              and consumer.generation = v_cursor.generation;
        else
            perform queen.job_cursor_settle_v1(
                v_cursor.partition_id, v_group, v_seen.group_id, c_now,
                p_acked => v_out.take >= 0); -- by autoAck
        end if;
        continue when v_out.take is null;
        -- 5. Note that a new message was passed over, so that it gets its turn.
        if v_seen.waits and v_out.take >= 0 then
            update queen.log_consumers consumer
            set passed_over = queen.cursor_passed_over_v1(consumer.passed_over, consumer.committed)
            where consumer.ctid = (
                      select cursor_row.place
                      from queen.log_cursor_row_v1(v_cursor.partition_id, v_group) as cursor_row
                  );
        end if;
        -- 6. Return the retry, which uses up the claim.
        v_out.queue := (v_seen.queue).name;
        v_out.partition := v_seen.name;
        return next v_out;
        v_served := v_served || v_out.claim;
    end loop;
end
$$;
