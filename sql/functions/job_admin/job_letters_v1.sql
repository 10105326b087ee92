-- job_letters_v1: the dead letters that one step of running dead jobs replays, for
-- dlq_retry_step_v1.
--
-- Parameters: p_partition_id, p_offset  where the step starts
--             p_one  it takes only the letters of that job
--             p_before  only those filed up to this time, as in a job's place; NULL = now
--             p_cause  of dlq_cause_v1; '' = all
-- Returns:    at most 500 letters or 4 MiB, in push order. before: the time that was applied.
--             A letter without a payload cannot be replayed, and is left out.
-- Algorithm:  the order selects the index log_dlq_replayable.
-- Tables:     log_dlq (read)
-- Locks:      none
create or replace function queen.job_letters_v1(
    p_queue_id uuid,
    p_group text,
    p_partition_id uuid,
    p_offset bigint,
    p_one boolean,
    p_before bigint,
    p_cause text
)
returns table (
    id uuid,
    message_id uuid,
    transaction_id bytea,
    payload bytea,
    partition_id uuid,
    "offset" bigint,
    before bigint
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_custom_plan
set enable_sort = off set enable_incremental_sort = off
as $$
#variable_conflict use_column
declare
    c_step_bytes constant bigint := 4 << 20;
    -- Dead letters lie in the future after the clock was set back.
    c_before constant timestamptz := coalesce(
        queen.job_time_v1(p_before),
        greatest(
            clock_timestamp(),
            (
                select d.failed_at
                from queen.log_dlq d
                where d.queue_id = any (array[p_queue_id])
                order by d.queue_id, d.failed_at desc
                limit 1
            )));
begin
    perform queen.await_standby_v1();
    return query
    select s.id, s.message_id, s.transaction_id, s.payload, s.partition_id, s."offset",
           queen.job_number_v1(c_before)
    from (
        select l.*,
               sum(length(l.payload)) over (rows unbounded preceding)
                   - length(l.payload) as bytes_before
        from (
            select d.*
            from queen.log_dlq d
            where d.queue_id = any (array[p_queue_id])
              and d.payload is not null
              and (d.partition_id, d."offset") >= (p_partition_id, p_offset)
              and (not p_one or (d.partition_id = p_partition_id and d."offset" <= p_offset))
              and (d.consumer_group = p_group
                   and d.failed_at <= c_before
                   and (p_one or d.rewound_for is null)) is true
              and (p_cause = '' or queen.dlq_cause_v1(d.error) = p_cause)
            order by d.queue_id, d.partition_id, d."offset"
            limit 500
        ) as l
    ) as s
    where s.bytes_before < c_step_bytes;
end
$$;
