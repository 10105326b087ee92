-- log_ack_later_v1: an ack with nacks under retryMode "later": the cursor passes them, and each
-- gets a row of log_jobs.
--
-- Parameters: p_cursor  locked, with the batch; p_from  its first open offset
--             p_worker, p_hashes, p_statuses, p_errors  of log_ack_by_hash_v1; p_offsets  of
--                 log_ack_resolve_v1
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
    p_now timestamptz
)
returns jsonb
language plpgsql
as $$
declare
    c_id constant uuid := p_cursor.partition_id;
    c_delays constant jsonb := coalesce(p_errors -> 'delays', '{}');
    c_start constant bigint := (select p.log_start from queen.log_partition_v1(c_id) as p);
    c_group_id constant bigint := queen.log_group_id_v1(p_queue.id, p_cursor.consumer_group);
    v_first bigint; -- the lowest nack
    v_done bigint; -- the highest completed message below it
    v_upto bigint;
    v_rows record;
    v_letters jsonb;
begin
    with items as (
        select distinct on (u.off) u.off, u.status, u.hash, encode(u.hash, 'hex') as token
        from unnest(p_hashes, p_statuses, p_offsets) as u (hash, status, off)
        where u.off <= p_cursor.batch_end
        order by u.off, array_position('{dlq,failed,retry,completed}', u.status)
    ), counted as (
        select i.*
        from items i
        where (i.off < (
                   select min(r.off)
                   from items r
                   where r.status = 'retry' and not c_delays ? r.token
               )) is not false
    ), span as (
        select min(c.off) filter (where c.status <> 'completed') as first,
               max(c.off) as upto,
               coalesce(
                   max(c.off)
                       filter (
                           where c.off
                                     < (
                                         select min(n.off)
                                         from counted n
                                         where n.status <> 'completed'
                                     )),
                   p_from - 1) as done
        from counted c
    )
    select s.*, r.*
    into v_rows
    from span s
    cross join lateral (
        select array_agg(m.off) as offsets,
               array_agg(m.hash) as hashes,
               array_agg(m.status) as statuses,
               array_agg(p_errors ->> m.token) as errors,
               array_agg(round(1000 * (c_delays -> m.token)::numeric)::bigint) as delays,
               array_agg(queen.ack_is_unstarted_v1(p_errors, m.token, m.status)) as unstarted
        from (
            select c.off, c.status, c.hash, c.token
            from counted c
            where c.status <> 'completed'
            union all
            select o.off, 'retry', null, null
            from (
                select generate_series(s.done + 1, s.upto)
                except
                select c.off
                from counted c
            ) as o (off)
        ) as m
        where m.off >= c_start
    ) as r; -- retention has deleted the others, so no retry follows
    v_first := v_rows.first;
    v_done := v_rows.done;
    v_upto := v_rows.upto;
    if v_first is null then
        return null;
    end if;

    if v_done - p_from + 1 > (
            select count(distinct o) from unnest(p_offsets) as o where o <= v_done
        )
        and queen.lease_is_live_v1(p_cursor, p_now)
    then
        perform queen.log_passed_range_add_v1(
            c_id, p_cursor.consumer_group, p_cursor.worker_id, p_cursor.lease_expires_at, p_from,
            v_done,
            (select string_agg(h, '') from unnest(p_hashes) as h));
    end if;
    insert into queen.log_jobs (
        group_id, partition_id, "offset", due_at, leased_at, attempts, failures, alone, worker_id,
        hash, last_error)
    select c_group_id, c_id, u.off, p_cursor.lease_expires_at, p_now,
           p_cursor.attempt_count
               + coalesce(cardinality(queen.lease_spans_v1(p_cursor.expiries, u.off)), 0),
           case when u.off = p_cursor.failed_offset then p_cursor.batch_retry_count else 0 end,
           false, p_cursor.worker_id,
           coalesce(
               u.hash,
               (
                   select substr(t.hashes, 16 * (u.off - t.base_offset)::int + 1, 16)
                   from (
                       select *
                       from queen.log_hashes_v1() x
                       where x.partition_id = c_id and x.base_offset <= u.off
                       order by x.base_offset desc
                       limit 1
                   ) as t
                   where t.end_offset >= u.off
               )),
           case when u.off = (p_cursor.last_error)."offset" then (p_cursor.last_error).error end
    from unnest(v_rows.offsets, v_rows.hashes) as u (off, hash)
    on conflict (group_id, partition_id, "offset")
    do update
    set (due_at, leased_at, attempts, failures, expiries, worker_id, hash, last_error, created_at,
         copied_at, blob, reason)
        = (excluded.due_at, excluded.leased_at, excluded.attempts, excluded.failures, 0,
           excluded.worker_id, excluded.hash, excluded.last_error, null, null, null, null);
    update queen.log_consumers c
    set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
         committed, batch_retry_count, attempt_offset, attempt_count, total_consumed,
         released_worker, released_from, released_end, released_upto, released_signal,
         released_offset)
            = (
                select *
                from queen.cursor_released_v1(
                    p_cursor, p_now, p_worker, p_from, v_upto, v_upto - p_cursor.committed, 'aside',
                    v_first)
            ),
        last_change = nextval('queen.log_cursor_changes'),
        last_error = queen.nack_error_v1(c.last_error, v_upto),
        generation = greatest(c.generation, c.total_consumed / 32),
        jobs_floor = least(c.jobs_floor, p_now, p_cursor.lease_expires_at),
        shelved = queen.log_unshelve_v1(row(c.*))
    where c.partition_id = c_id
      and c.consumer_group = p_cursor.consumer_group
      and c.generation = p_cursor.generation;

    if exists (
            select
            from queen.job_ack_v1(
                c_id, p_cursor.consumer_group, '', coalesce(v_rows.offsets, '{}'), v_rows.hashes,
                v_rows.statuses, v_rows.errors, v_rows.delays,
                p_unstarted => v_rows.unstarted) as a
            where a.outcome = 'dying'
        )
    then
        v_letters := queen.job_dying_v1(c_id, p_cursor.worker_id);
        update queen.log_consumers c
        set released_signal = 'dlq'
        where c.ctid = (
                  select r.place from queen.log_cursor_row_v1(c_id, p_cursor.consumer_group) as r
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
