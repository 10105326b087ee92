-- messages_standing_v1: how far all groups are with some messages of a partition.
--
-- Parameters: p_status  only the messages with this status; p_limit  only the first so many
-- Returns:    a row for each message, the highest offset first
--             status  the most urgent of its states, as the routes for messages call it
--             consumed_by, total_groups  of the named groups. As in Queen MQ, a group that has
--                 skipped or dead-lettered the message counts as one that has consumed it.
--             group_ids  of all groups; NULL unless one has rows in log_jobs
--             lease_expires_at  of the queue mode
--             job  the open row with the most deliveries
-- Algorithm:  as in Queen MQ, the queue mode decides when a message is finished. Beside it, a named
--             group's cursor cannot make a message pending, and its lease counts only while the
--             message is open for another reason. A dead letter counts after its group has gone.
--             The messages between two edges form a run, and its first one stands for all.
-- Tables:     log_dlq, those of the functions called (read)
-- Locks:      none
create or replace function queen.messages_standing_v1(
    p_partition_id uuid, p_offsets bigint[], p_status text default null, p_limit bigint default null
)
returns table (
    "offset" bigint,
    status text,
    consumed_by int,
    total_groups int,
    group_ids bigint[],
    has_queue_mode boolean,
    lease_expires_at timestamptz,
    job queen.log_jobs
)
language plpgsql stable
rows 10
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
    c_urgency constant text[] :=
        '{dead_letter,processing,retrying,pending,cancelled,completed,skipped}';
    c_highest constant bigint := (select max(asked) from unnest(p_offsets) as asked);
    c_lowest constant bigint := (select min(asked) from unnest(p_offsets) as asked);
    v_partition queen.log_partitions;
begin
    select * into v_partition from queen.log_partition_v1(p_partition_id);
    return query
    -- 1. Read the cursors once.
    with members as materialized (
        select member.*,
               case
                   when member.committed >= (member.cursor).total_consumed
                       then queen.group_start_time_v1(member.group_id)
               end as started_at
        from queen.status_cursors_v1(v_partition) as member
    ), groups as materialized (
        select array_agg(queen.filter_group_v1(members.consumer_group))
                   filter (where members.group_id > 0) as names,
               count(*) filter (where members.consumer_group <> '__QUEUE_MODE__')::int as named,
               case
                   when bool_or((members.cursor).jobs_floor is not null or members.group_id = 0)
                       then array_agg(members.group_id)
               end as ids,
               bool_or(members.consumer_group = '__QUEUE_MODE__') is true as has_queue_mode,
               bool_or(members.started_at > 'epoch'
                       or queen.group_is_filter_place_v1(members.consumer_group)) as needs_times
        from members
    ), apart ("offset") as (
        -- 2. Find the messages with a dead letter or a row. A filtered group, or one that started
        -- among the messages, judges each by itself.
        select letter."offset"
        from queen.log_dlq letter
        where letter.partition_id = p_partition_id and letter."offset" = any (p_offsets)
        union all
        select job."offset"
        from members,
             unnest(p_offsets) as asked ("offset"),
             queen.job_row_v1(members.group_id, p_partition_id, asked."offset") as job
        where (members.cursor).jobs_floor is not null or members.group_id = 0
        union all
        select unnest(p_offsets)
        from members
        where queen.group_is_filter_place_v1(members.consumer_group)
           or (members.started_at > 'epoch'
               and members.started_at > (
                   select created_at from queen.log_head_v1(p_partition_id, c_lowest))
               and (members.started_at > (
                   select created_at from queen.log_head_v1(p_partition_id, c_highest))
               ) is not true)
    ), edges ("offset") as (
        select v_partition.log_start
        union
        select unnest(array[apart."offset", apart."offset" + 1]) from apart
        union
        select own.edge
        from members,
             queen.state_edges_v1(members.cursor, members.committed, statement_timestamp()) as own
        where own.edge between c_lowest and c_highest
    )
    select unnest(run.offsets), verdict.status, states.consumed_by, groups.named, groups.ids,
           groups.has_queue_mode, states.lease_expires_at, states.job
    from groups
    -- 3. Divide the messages into runs.
    cross join (
        select max(asked."offset"), array_agg(asked."offset" order by asked."offset" desc)
        from unnest(p_offsets) as asked ("offset")
        group by width_bucket(
            asked."offset",
            array(select edges."offset" from edges where c_lowest < c_highest order by 1))
        order by 1 desc
    ) as run ("offset", offsets)
    -- 4. Read the dead letters and the time of each run's first message.
    cross join lateral (
        select coalesce(
                   array_agg(letter.consumer_group) filter (where letter.rewound_for is null),
                   '{}') as dead_in,
               bool_or(letter.consumer_group <> all (coalesce(groups.names, '{}'))) as outlasts,
               case
                   when groups.needs_times
                       then (
                           select segment.created_at
                           from queen.log_head_v1(p_partition_id, run."offset") as segment
                       )
               end as created_at
        from queen.log_dlq letter
        where letter.partition_id = p_partition_id and letter."offset" = run."offset"
    ) as message
    -- 5. Add up its states.
    cross join lateral (
        select c_urgency[
                   min(array_position(c_urgency, word.of_messages))
                       filter (
                           where members.decides
                             or (own.job).due_at is not null
                             or word.of_messages not in ('pending', 'processing'))] as status,
               bool_or(own.state = 'running') as is_leased,
               count(*)
                   filter (
                       where own.state in ('completed', 'skipped', 'dead')
                         and members.consumer_group <> '__QUEUE_MODE__')::int as consumed_by,
               max(own.lease_expires_at)
                   filter (where members.consumer_group = '__QUEUE_MODE__') as lease_expires_at,
               (array_agg(own.job order by (own.job).attempts desc, (own.job).due_at)
                    filter (where (own.job).due_at < 'infinity'))[1] as job
        from members
        cross join lateral queen.message_in_group_v1(
            v_partition, run."offset", members.group_id, members.consumer_group,
            members.committed, members.cursor, members.started_at, message.created_at,
            queen.filter_group_v1(members.consumer_group) = any (message.dead_in)) as own
        cross join lateral queen.state_words_v1(own.state) as word
    ) as states
    cross join lateral (
        select case
            when message.outlasts then 'dead_letter'
            when states.is_leased and states.status in ('retrying', 'pending') then 'processing'
            else states.status
        end as status
    ) as verdict
    where (verdict.status = p_status) is not false
    limit p_limit;
end
$$;
