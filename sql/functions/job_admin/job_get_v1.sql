-- job_get_v1: one job, with its state in the group and in each of the others.
--
-- Parameters: p_group  NULL = none; p_txn .. p_offset  as of job_find_v1
--             p_found  the partition in which the worker has found the id at p_offset, or without
--                 that a cancelled timer; NULL = it has found none
--             p_scanned  as of job_locate_v1
--             p_created_at  of job_created_at_v1, written as in a place; NULL = any job
-- Returns:    no row if there is no such job. Its place as of job_find_v1; the other columns are
--             NULL with source 'unhashed'.
--             status  of job_json_v1; groups  the same for each group, as JSON; history  of
--             job_history_v1
--             result, progress  as stored; the others of job_message_v1, but a record has the
--             caller's txn
-- Tables:     cancelled_timers, flow_jobs, log_timers (read), those of the functions called
-- Locks:      none
create or replace function queen.job_get_v1(
    p_queue_id uuid,
    p_group text,
    p_txn bytea,
    p_key text,
    p_hash bytea,
    p_partition text,
    p_offset bigint,
    p_found uuid,
    p_scanned boolean,
    p_created_at bigint default null
)
returns table (
    source text,
    id uuid,
    number bigint,
    status text,
    partition text,
    partition_id uuid,
    "offset" bigint,
    created_at timestamptz,
    blob bytea,
    index int,
    message_id uuid,
    txn bytea,
    payload bytea,
    groups text,
    history text,
    result bytea,
    progress bytea
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_variable
declare
    c_group constant queen.log_groups := queen.job_group_v1(p_queue_id, p_group);
    c_now constant timestamptz := clock_timestamp();
    v_replay record;
begin
    -- 1. Find the job's place, unless the worker has found it.
    if p_created_at is not null then
        select place.*
        into source, id, number
        from queen.job_created_at_v1(
            c_group, p_txn, p_key, p_hash, p_partition, queen.job_time_v1(p_created_at)) as place;
    elsif p_found is null then
        select place.*
        into source, id, number
        from queen.job_locate_v1(
            c_group, p_txn, p_key, p_hash, p_partition, p_offset, p_scanned) as place;
    elsif p_offset is null then
        select 'cancelled', p_found, 0
        into source, id, number
        from queen.cancelled_timers timer
        where timer.queue_id = p_queue_id
          and timer.message_id = p_found
          and (timer.hash = p_hash and p_partition in ('', timer.partition)) is true;
    else
        select 'log', p_found, p_offset into source, id, number;
    end if;

    -- 2. The mark of a held replay stands for that replay.
    select replay.message_id as id, queen.job_number_v1(timer.deliver_at) as number
    into v_replay
    from queen.job_row_v1(c_group.id, id, number) as mark
    cross join queen.job_held_replay_v1(c_group.id, id, number) as replay
    join queen.log_timers timer on timer.queue = replay.queue and timer.timer_key = replay.timer_key
    where source = 'log' and mark.reason = 'replayed' and timer.message_id = replay.message_id;
    if found then
        select 'timer', v_replay.id, v_replay.number into source, id, number;
    end if;

    -- 3. Ask the worker to search the segments, or return the job with its state in every group,
    -- its history, its result and its progress.
    if source = 'unhashed' then
        return next;
    elsif source is not null then
        return query
        select source, id, number, shown.status, message.partition, message.partition_id,
               message."offset", message.created_at, message.blob, message.index,
               message.message_id,
               case when source = 'letter' then message.txn else p_txn end,
               message.payload,
               (
                   select '['
                       || coalesce(
                           string_agg(
                               '{"consumerGroup":' || to_json(each_group.consumer_group) || ','
                                   || substr(in_group.status, 2),
                               ',' order by each_group.consumer_group),
                           '') || ']'
                   from queen.job_groups_v1(p_queue_id) as each_group,
                        queen.job_json_v1(
                            each_group,
                            case when source = 'letter' then 'log' else source end,
                            coalesce(queen.job_partition_v1(message.partition_id), id),
                            coalesce(message."offset", number), c_now) as in_group (status)
                   where queen.group_is_visible_v1(each_group.consumer_group)
               ),
               queen.job_history_v1(
                   c_group, coalesce(rewound.replay_partition_id, stored_partition.id),
                   coalesce(rewound.replay_offset, message."offset"), c_now),
               (
                   select attempt.payload
                   from queen.job_attempts_v1(
                       c_group.id, stored_partition.id, message."offset") as attempt
                   where shown.status::json ->> 'state' = 'completed'
                   limit 1
               ),
               (
                   select job.progress
                   from queen.job_row_v1(c_group.id, stored_partition.id, message."offset") as job
               )
        from queen.job_json_v1(c_group, source, id, number, c_now) as shown (status),
             queen.job_message_v1(c_group, source, id, number) as message,
             queen.job_partition_v1(message.partition_id) as stored_partition (id)
             left join queen.flow_jobs rewound
                 on source = 'timer'
                     and rewound.message_id = id
                     and rewound.rewound_from is not null
        where shown.status is not null;
    end if;
end
$$;
