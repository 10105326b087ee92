-- dlq_replay_plan_v2: the next step of a bulk replay, and how much there is to replay in all.
--
-- Parameters: p_queue .. p_reason, p_cause  as for dlq_matching_v1, except that p_to is never later
--                 than now
--             p_limit              dead letters to take; 0 for a dry run. Other matches of their
--                 originals are added.
--             p_start_at           the step skips what precedes this dead letter, if it still
--                 exists
--             p_each               every dead letter is pushed, also those that share an original
-- Returns:    no row if the queue does not exist. Otherwise first a row with the columns up to
--             `groups`:
--                 replayable, unreadable  matching dead letters with and without a payload
--                 expired                 those of `unreadable` whose payload had expired
--                 upto                    the p_to that was applied
--                 groups                  the queue's consumer groups, as a JSON array
--             A cause has no index, so a step by cause counts only itself and one further step as
--             replayable.
--             The first row's `id` is then where that step starts.
--             Then a row with the other columns for each dead letter of the step. Those to push
--             come first, one for each original, by partition id and offset; the others have no
--             payload.
--             Each dead letter with a receipt (dlq_keeps_id_v1) is among those to push.
--             A step passes over those of dlq_is_stranded_v1. They have no index
--             either, so only the last step counts them, in `stranded`. Until then they may count
--             as replayable.
--             A step ends once it holds 4 MiB.
-- Algorithm:  the step is the start of the index log_dlq_replayable. As in dlq_matching_v1, the
--             orders select the indexes.
-- Tables:     log_dlq, queues, log_groups, consumer_groups_metadata (read);
--             those of dlq_keeps_id_v1, dlq_count_v1, dlq_pending_copy_v1 and job_letters_settle_v1
-- Locks:      those of job_letters_settle_v1
create or replace function queen.dlq_replay_plan_v2(
    p_queue text,
    p_group text,
    p_partition text,
    p_from timestamptz,
    p_to timestamptz,
    p_reason text,
    p_limit int,
    p_cause text,
    p_start_at uuid,
    p_each boolean
)
returns table (
    replayable bigint,
    unreadable bigint,
    upto timestamptz,
    groups text,
    partition_id uuid,
    id uuid,
    message_id uuid,
    transaction_id bytea,
    payload bytea,
    stranded bigint,
    expired bigint
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_custom_plan
set enable_sort = off set enable_incremental_sort = off
as $$
#variable_conflict use_column
declare
    c_step_bytes constant bigint := 4 << 20;
    v_queue constant uuid := (
        select queues.id
        from queen.queues
        where queues.name = p_queue and queen.scope_has_v1(queues.name)
    );
    -- Dead letters lie in the future after the clock was set back.
    v_upto constant timestamptz := least(
        p_to,
        greatest(
            clock_timestamp(),
            (
                select letter.failed_at
                from queen.log_dlq letter
                where letter.queue_id = any (array[v_queue])
                order by letter.queue_id, letter.failed_at desc
                limit 1
            )));
    v_partitions constant uuid[] := array(
        select named.partition_id from queen.dlq_queues_v1(p_queue, p_partition) as named
    );
    v_looks_ahead constant boolean := p_cause <> '' and p_limit > 0;
    -- dlq_retry_target_v1 refuses a replay for a named group that does not read the queue.
    c_readers constant text[] := array(
        select log_groups.consumer_group
        from queen.log_groups
        join queen.consumer_groups_metadata using (queue_id, consumer_group)
        where log_groups.queue_id = any (queen.queue_with_filters_v1(p_queue))
          and log_groups.cursors_from is not null
        union all
        select p_group where p_each and p_group <> ''
    );
    v_start record;
begin
    if v_queue is null then
        return;
    end if;

    -- 1. Find where the step starts.
    select letter.partition_id, letter."offset"
    into v_start
    from queen.log_dlq letter
    where letter.id = p_start_at and letter.queue_id = v_queue;

    -- 2. Settle the rewound dead letters.
    -- 2a. A dry run must count no job that has succeeded after a seek.
    perform queen.job_letters_settle_v1(row(log_groups.*), rewound.partition_id)
    from queen.log_groups,
         lateral (
             select distinct on (letter.rewound_for, letter.partition_id) letter.partition_id
             from queen.log_dlq letter
             where letter.rewound_for between log_groups.id and log_groups.id
             order by letter.rewound_for, letter.partition_id
         ) as rewound
    where p_limit = 0 and log_groups.queue_id = v_queue;
    -- 2b. Nor may a step hold one. When those go, later dead letters move into it.
    while queen.job_letters_are_rewound_v1() loop
        exit when (
            select coalesce(
                sum(queen.job_letters_settle_v1(row(log_groups.*), touched.partition_id)), 0) = 0
            from (
                select distinct candidates.partition_id
                from (
                    select letter.partition_id
                    from queen.log_dlq letter
                    where letter.queue_id = any (array[v_queue])
                      and (coalesce(p_partition, '') = ''
                           or letter.partition_id = any (v_partitions))
                      and queen.dlq_selects_v1(
                          row(letter.*), p_group, p_from, v_upto, p_reason, p_cause)
                      and letter.payload is not null
                      and not queen.dlq_is_stranded_v1(row(letter.*), c_readers, p_each)
                      and (v_start.partition_id is null
                           or (letter.partition_id, letter."offset")
                               >= (v_start.partition_id, v_start."offset"))
                    order by letter.queue_id, letter.partition_id, letter."offset", letter.failed_at
                    limit p_limit
                ) as candidates
            ) as touched
            join queen.log_groups on log_groups.queue_id = v_queue
            where exists (
                      select
                      from queen.job_letters_rewound_v1(
                          log_groups.id, touched.partition_id,
                          p_from => 0, p_upto => 1::bigint << 62)
                  )
        );
    end loop;

    return query
    -- 3. Take the first p_limit dead letters that match and can be replayed.
    with matching as not materialized (
        select letter.*
        from queen.log_dlq letter
        where letter.queue_id = any (array[v_queue])
          and (coalesce(p_partition, '') = '' or letter.partition_id = any (v_partitions))
          and queen.dlq_selects_v1(row(letter.*), p_group, p_from, v_upto, p_reason, p_cause)
    ), onward as not materialized (
        select matching.*
        from matching
        where matching.payload is not null
          and not queen.dlq_is_stranded_v1(row(matching.*), c_readers, p_each)
          and (v_start.partition_id is null
               or (matching.partition_id, matching."offset")
                   >= (v_start.partition_id, v_start."offset"))
    ), taken as (
        select onward.id, onward.partition_id, onward."offset", length(onward.payload) as bytes
        from onward
        order by onward.queue_id, onward.partition_id, onward."offset", onward.failed_at
        limit p_limit
    ),
    -- 4. Keep one dead letter for each original, and add up the bytes before it.
    originals as (
        select distinct on (taken.partition_id, origin)
               taken.*, queen.dlq_origin_v1(taken.partition_id, taken."offset") as origin
        from taken
        order by taken.partition_id, origin, taken."offset", taken.id
    ), placed as (
        select originals.*,
               row_number() over by_offset as place,
               sum(originals.bytes) over by_offset - originals.bytes as bytes_before
        from originals
        window by_offset as (order by originals.partition_id, originals."offset")
    ),
    -- 5. Gather all matches of the originals that fit, and decide which to push. An original
    --    needs no new copy if each of its dead letters has a pending one.
    step as (
        select letter.*, placed.place,
               p_each
               or queen.dlq_keeps_id_v1(letter.id)
               or (letter.id = placed.id
                   and bool_or(
                       queen.dlq_pending_copy_v1(
                           letter.partition_id, letter.consumer_group, letter."offset") is null)
                       over (partition by placed.place)) as pushed
        from placed
        cross join unnest(queen.dlq_of_origin_v1(placed.partition_id, placed.origin))
            as sibling (id)
        cross join lateral (
            select * from queen.log_dlq where log_dlq.id = sibling.id limit 1
        ) as letter
        where placed.bytes_before < c_step_bytes
          and queen.dlq_selects_v1(row(letter.*), p_group, p_from, v_upto, p_reason, p_cause)
          and not queen.dlq_is_stranded_v1(row(letter.*), c_readers, p_each)
    ),
    -- 6. In a replay by cause, look one step ahead.
    ahead as (
        select onward.id
        from onward
        where v_looks_ahead and onward.id not in (select step.id from step)
        order by onward.queue_id, onward.partition_id, onward."offset", onward.failed_at
        limit p_limit
    ),
    -- 7. In the last step, count the stranded dead letters.
    passed as (
        select count(*) as letters
        from (
            select
            from matching
            where matching.payload is not null
              and queen.dlq_is_stranded_v1(row(matching.*), c_readers, p_each)
            order by matching.queue_id, matching.partition_id, matching."offset", matching.failed_at
        ) as stranded_letters
        where case
                  when v_looks_ahead then not exists (select from ahead)
                  else (select count(*) from taken) < p_limit
              end
    )
    -- 8. Return the row of counts, and then the dead letters of the step.
    select answer.replayable, answer.unreadable, v_upto, answer.groups, answer.partition_id,
           answer.id, answer.message_id, answer.transaction_id, answer.payload,
           (select passed.letters from passed) as stranded, answer.expired
    from (
        select 0 as place,
               case
                   when v_looks_ahead
                       then (select count(*) from step) + (select count(*) from ahead)
                   else queen.dlq_count_v1(
                           p_queue, p_group, p_partition, p_from, v_upto, p_reason, p_cause)
                           - count(*) - (select passed.letters from passed)
               end as replayable,
               count(*) as unreadable,
               coalesce(queen.dlq_receivers_v1(p_queue), '[]') as groups,
               null::uuid as partition_id,
               (select ahead.id from ahead limit 1) as id,
               null::uuid as message_id,
               null::bytea as transaction_id,
               null::bytea as payload,
               count(*) filter (where queen.dlq_payload_expired_v1(without_payload.id)) as expired
        from (
            select matching.id
            from matching
            where matching.payload is null
            order by matching.queue_id, matching."offset"
        ) as without_payload
        union all
        select case when step.pushed then step.place end as place,
               null as replayable, null as unreadable, null as groups,
               step.partition_id, step.id, step.message_id,
               case when step.pushed then step.transaction_id end as transaction_id,
               case when step.pushed then step.payload end as payload,
               null as expired
        from step
    ) as answer
    order by answer.place nulls last;

    -- 9. Wait for the standby, because an empty step tells a repeated replay that the first one
    --    succeeded.
    if p_limit > 0 then
        perform queen.await_standby_v1();
    end if;
end
$$;
