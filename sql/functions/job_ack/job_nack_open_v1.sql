-- job_nack_open_v1: makes rows for jobs that are failed or postponed before their first delivery.
--
-- Parameters: p_cursor  a locked job cursor; the arrays as of job_ack_v1
-- Returns:    the cursor as it is now
-- Algorithm:  an open job with a row must lie behind the cursor. So the cursor passes the jobs
--             before it too. They get the rows of jobs that were given back unstarted, and keep
--             their order. A job that is more than c_reach ahead gets no row.
-- Tables:     log_jobs (insert), log_consumers (update), log_groups, log_segments (read), those of
--             job_position_v1, log_txns_between_v1, jobs_front_v1, job_cursor_settle_v1 and
--             queue_size_forget_absent_v1
-- Locks:      the caller holds the cursor
create or replace function queen.job_nack_open_v1(
    p_queue queen.queues,
    p_cursor queen.log_consumers,
    p_group_id bigint,
    p_offsets bigint[],
    p_hashes bytea[],
    p_statuses text[],
    p_delays_ms bigint[]
)
returns queen.log_consumers
language plpgsql
as $$
declare
    c_reach constant int := 1000;
    c_id constant uuid := p_cursor.partition_id;
    c_now constant timestamptz := clock_timestamp();
    c_delay constant interval := make_interval(secs => nullif(p_queue.delayed_processing, 0));
    v_at record;
    v_upto bigint;
    v_front timestamptz;
    v_opened bigint;
begin
    -- Find the last such job whose id is right, or no longer on record.
    v_at := queen.job_position_v1(
        (select own from queen.log_groups as own where own.id = p_group_id), c_id, c_now);
    select max(item.place)
    into v_upto
    from unnest(p_offsets, p_hashes, p_statuses, p_delays_ms) as item (
        place, hash, status, delay_ms)
    where (item.status = 'failed' or item.status = 'retry' and item.delay_ms is not null)
      and item.place between v_at.committed + 1 and least(v_at.last, v_at.committed + c_reach)
      and not exists (select from queen.job_row_v1(p_group_id, c_id, item.place))
      and not exists (
          select
          from queen.log_txns_between_v1(c_id, item.place, item.place) as known
          where known.hash <> item.hash
      );
    if v_upto is null then
        return p_cursor;
    end if;

    -- Give a row to each job up to there, except those that have one because they are cancelled.
    v_front := queen.jobs_front_v1(p_cursor, p_group_id, c_now);
    insert into queen.log_jobs (group_id, partition_id, "offset", due_at, hash, created_at)
    select p_group_id, c_id, place,
           case
               when segment.created_at + c_delay > c_now then segment.created_at + c_delay
               else v_front
           end,
           known.hash, segment.created_at
    from generate_series(v_at.committed + 1, v_upto) as job (place)
    full join queen.log_txns_between_v1(c_id, v_at.committed + 1, v_upto) as known using (place)
    cross join lateral queen.log_head_v1(c_id, place) as segment
    on conflict
    do nothing;
    get diagnostics v_opened = row_count;

    -- Move the cursor past them.
    if p_cursor.total_consumed = 0 then
        perform queen.queue_size_forget_absent_v1(c_id, p_cursor.consumer_group);
    end if;
    update queen.log_consumers as cursor
    set committed = v_upto,
        total_consumed = cursor.total_consumed + v_opened,
        last_change = nextval('queen.log_cursor_changes'),
        shelved = queen.log_unshelve_v1(row(cursor.*))
    where cursor.partition_id = c_id
      and cursor.consumer_group = p_cursor.consumer_group
      and cursor.generation = p_cursor.generation;
    perform queen.retry_tallies_void_v1(p_group_id);
    perform queen.job_cursor_settle_v1(c_id, p_cursor.consumer_group, p_group_id, v_front);
    select *
    into p_cursor
    from queen.log_cursor_v1(c_id, p_cursor.consumer_group);
    return p_cursor;
end
$$;
