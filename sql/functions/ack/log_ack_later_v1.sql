-- log_ack_later_v1: an ack with nacks under retryMode "later": the cursor passes them, and each
-- gets a row of log_jobs.
--
-- Parameters: p_cursor  locked, with the batch; p_from  its first open offset
--             p_worker, p_hashes, p_statuses, p_errors  of log_ack_by_hash_v1; p_offsets,
--                 p_names  of log_ack_resolve_v1
-- Returns:    NULL if the first nack is a retry without a delay, which ends the lease as in any
--             queue.
--             Otherwise {"off","acked","dlqHashes"[,"letters"]}; letters as of job_dying_v1.
-- Algorithm:  as in any queue, only a completion below the first nack stands for the messages
--             before it. Any other message that the cursor passes unnamed gets a row too, without a
--             pause or a failure.
--             Only a row's hash tells an ack without a lease id from that of another message, so
--             each row gets one.
--             The rows begin under the batch's lease, and job_ack_v1 applies the nacks to them.
-- Tables:     log_consumers (update), log_jobs (insert), log_partitions, log_groups (read), those
--             of log_hashes_v1, job_ack_v1 and log_passed_range_add_v1
-- Locks:      those of job_ack_v1
create or replace function queen.log_ack_later_v1(
    p_cursor queen.log_consumers,
    p_queue queen.queues,
    p_from bigint,
    p_worker text,
    p_hashes bytea[],
    p_statuses text[],
    p_offsets bigint[],
    p_errors jsonb,
    p_now timestamptz,
    p_names bytea[]
)
returns jsonb
language plpgsql
as $$
declare
    c_id constant uuid := p_cursor.partition_id;
    c_delays constant jsonb := coalesce(p_errors -> 'delays', '{}');
    c_start constant bigint := (
        select partition.log_start from queen.log_partition_v1(c_id) as partition
    );
    c_group_id constant bigint := queen.log_group_id_v1(p_queue.id, p_cursor.consumer_group);
    v_first bigint; -- the lowest nack
    v_done bigint; -- the highest completed message below it
    v_upto bigint;
    v_rows record;
    v_letters jsonb;
begin
    -- 1. Collect the messages that get a row: the nacked ones, and those passed unnamed.
    -- Items from the first retry without a delay on do not count.
    with items as (
        select distinct on (item.off) item.off, item.status, item.hash,
                        encode(queen.ack_key_v1(item.hash, item.given), 'hex') as token
        from unnest(p_hashes, p_statuses, p_offsets, queen.ack_given_v1(p_errors))
            as item (hash, status, off, given)
        where item.off <= p_cursor.batch_end
        order by item.off, array_position('{dlq,failed,retry,completed}', item.status)
    ), counted as (
        select items.*
        from items
        where (items.off < (
                   select min(retried.off)
                   from items retried
                   where retried.status = 'retry' and not c_delays ? retried.token
               )) is not false
    ), span as (
        select min(counted.off) filter (where counted.status <> 'completed') as first,
               max(counted.off) as upto,
               bool_or(counted.status = 'completed') as completes,
               coalesce(
                   max(counted.off)
                       filter (
                           where counted.off < (
                                     select min(nack.off)
                                     from counted nack
                                     where nack.status <> 'completed'
                                 )),
                   p_from - 1) as done
        from counted
    )
    select span.*, aside.*,
           (
               select count(*)
               from counted
               where counted.status = 'completed' and counted.off > span.done
           ) as completed_behind
    into v_rows
    from span
    cross join lateral (
        select array_agg(message.off) as offsets,
               array_agg(message.hash) as hashes,
               array_agg(message.status) as statuses,
               array_agg(p_errors ->> message.token) as errors,
               array_agg(round(1000 * (c_delays -> message.token)::numeric)::bigint) as delays,
               array_agg(
                   queen.ack_is_unstarted_v1(p_errors, message.token, message.status)) as unstarted
        from (
            select counted.off, counted.status, counted.hash, counted.token
            from counted
            where counted.status <> 'completed'
            union all
            select unnamed.off, 'retry' as status, null as hash, null as token
            from (
                select generate_series(span.done + 1, span.upto)
                except
                select counted.off
                from counted
            ) as unnamed (off)
        ) as message
        where message.off >= c_start -- retention has deleted the others, so no retry follows
          and (p_cursor.set_aside @> message.off) is not true
    ) as aside;
    v_first := v_rows.first;
    v_done := v_rows.done;
    v_upto := v_rows.upto;
    if v_first is null then
        return null;
    end if;

    -- 2. Record the range if the ack completes messages of a live lease without naming them.
    if v_done - p_from + 1 > (
            select count(distinct item_offset)
            from unnest(p_offsets) as item_offset
            where item_offset <= v_done
        )
        and queen.lease_is_live_v1(p_cursor, p_now)
    then
        perform queen.log_passed_range_add_v1(
            c_id, p_cursor.consumer_group, p_cursor.worker_id, p_cursor.lease_expires_at, p_from,
            v_done,
            (select string_agg(hash, '') from unnest(coalesce(p_names, p_hashes)) as hash),
            p_cursor.attempt_offset, p_cursor.batch_end);
    end if;

    -- 3. Give each of the collected messages a row, under the batch's lease.
    insert into queen.log_jobs (
        group_id, partition_id, "offset", due_at, leased_at, attempts, failures, alone, worker_id,
        hash, last_error)
    select c_group_id, c_id, message.off, p_cursor.lease_expires_at, p_now,
           p_cursor.attempt_count
               + coalesce(cardinality(queen.lease_spans_v1(p_cursor.expiries, message.off)), 0),
           case
               when message.off = p_cursor.failed_offset then p_cursor.batch_retry_count
               else 0
           end,
           false as alone,
           p_cursor.worker_id,
           coalesce(
               message.hash,
               (
                   select substr(
                       hash_row.hashes, 16 * (message.off - hash_row.base_offset)::int + 1, 16)
                   from (
                       select *
                       from queen.log_hashes_v1() earlier
                       where earlier.partition_id = c_id and earlier.base_offset <= message.off
                       order by earlier.base_offset desc
                       limit 1
                   ) as hash_row
                   where hash_row.end_offset >= message.off
               )),
           case
               when message.off = (p_cursor.last_error)."offset" then (p_cursor.last_error).error
           end
    from unnest(v_rows.offsets, v_rows.hashes) as message (off, hash)
    on conflict (group_id, partition_id, "offset")
    do update
    set (due_at, leased_at, attempts, failures, expiries, worker_id, hash, last_error, created_at,
         copied_at, blob, reason, reprieve)
        = (excluded.due_at, excluded.leased_at, excluded.attempts, excluded.failures, 0,
           excluded.worker_id, excluded.hash, excluded.last_error, null, null, null, null, null);

    -- 4. Move the cursor past them, and end its lease.
    update queen.log_consumers consumer
    set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
         committed, batch_retry_count, attempt_offset, attempt_count, total_consumed,
         released_worker, released_from, released_end, released_upto, released_signal,
         released_offset, released_leased_at, released_head)
            = (
                select *
                from queen.cursor_released_v1(
                    p_cursor, p_now, p_worker, p_from, v_upto, v_upto - p_cursor.committed, 'aside',
                    v_first)
            ),
        last_change = nextval('queen.log_cursor_changes'),
        consumption = queen.cursor_consumption_v1(
            p_cursor, p_now, v_upto - p_cursor.committed, v_rows.completes),
        completed = consumer.completed + queen.cursor_completes_v1(p_cursor, v_done)
            + v_rows.completed_behind,
        last_error = queen.nack_error_v1(consumer.last_error, v_upto),
        generation = queen.generation_after_v1(consumer.generation, consumer.total_consumed),
        jobs_floor = least(consumer.jobs_floor, p_now, p_cursor.lease_expires_at),
        shelved = queen.log_unshelve_v1(row(consumer.*))
    where consumer.partition_id = c_id
      and consumer.consumer_group = p_cursor.consumer_group
      and consumer.generation = p_cursor.generation;

    -- 5. Apply the nacks to the rows, and list those that must be filed as dead letters.
    if exists (
            select
            from queen.job_ack_v1(
                c_id, p_cursor.consumer_group, '', coalesce(v_rows.offsets, '{}'), v_rows.hashes,
                v_rows.statuses, v_rows.errors, v_rows.delays,
                p_unstarted => v_rows.unstarted) as acked
            where acked.outcome = 'dying'
        )
    then
        v_letters := queen.job_dying_v1(c_id, p_cursor.worker_id);
        update queen.log_consumers consumer
        set released_signal = 'dlq'
        where consumer.ctid = (
                  select cursor_row.place
                  from queen.log_cursor_row_v1(c_id, p_cursor.consumer_group) as cursor_row
              )
          and (v_letters -> 0 -> 'off')::bigint = v_first;
    end if;
    return jsonb_strip_nulls(
        jsonb_build_object(
            'off', v_upto,
            'acked', v_upto - p_cursor.committed,
            'letters', v_letters,
            'dlqHashes', coalesce(jsonb_path_query_array(v_letters, '$[*].hash'), '[]')));
end
$$;
