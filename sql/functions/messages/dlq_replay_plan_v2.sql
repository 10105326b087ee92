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
--                 replayable, unreadable  matching dead letters with and without a payload expired
--             those of `unreadable` whose payload had expired upto                    the p_to that
--             was applied groups                  the queue's consumer groups, as a JSON array
--             A cause has no index, so a step by cause counts only itself and one further step as
--             replayable.
--             The first row's `id` is then where that step starts.
--             Then a row with the other columns for each dead letter of the step. Those to push
--             come first, one for each original, by partition id and offset; the others have no
--             payload.
--             Each dead letter with a receipt (dlq_keeps_id_v1) is among those to push.
--             Without p_each, a step passes over those of dlq_is_stranded_v1. They have no index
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
    p_cause text default '',
    p_start_at uuid default null,
    p_each boolean default false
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
        select q.id
        from queen.queues q
        where q.name = p_queue and queen.scope_has_v1(q.name)
    );
    -- Dead letters lie in the future after the clock was set back.
    v_upto constant timestamptz := least(
        p_to,
        greatest(
            clock_timestamp(),
            (
                select d.failed_at
                from queen.log_dlq d
                where d.queue_id = any (array[v_queue])
                order by d.queue_id, d.failed_at desc
                limit 1
            )));
    v_partitions constant uuid[] := array(
        select q.partition_id from queen.dlq_queues_v1(p_queue, p_partition) as q
    );
    v_looks_ahead constant boolean := p_cause <> '' and p_limit > 0;
    c_readers constant text[] := array(
        select g.consumer_group
        from queen.log_groups g
        where g.queue_id = v_queue and g.cursors_from is not null
    );
    v_start record;
begin
    if v_queue is null then
        return;
    end if;
    select d.partition_id, d."offset"
    into v_start
    from queen.log_dlq d
    where d.id = p_start_at and d.queue_id = v_queue;
    -- A dry run must count no job that has succeeded after a seek.
    perform queen.job_letters_settle_v1(row(g.*), s.partition_id)
    from queen.log_groups g,
         lateral (
             select distinct on (d.rewound_for, d.partition_id) d.partition_id
             from queen.log_dlq d
             where d.rewound_for between g.id and g.id
             order by d.rewound_for, d.partition_id
         ) as s
    where p_limit = 0 and g.queue_id = v_queue;
    -- Nor may a step hold one. When those go, later dead letters move into it.
    while queen.job_letters_are_rewound_v1() loop
        exit when (
                select coalesce(sum(queen.job_letters_settle_v1(row(g.*), s.partition_id)), 0) = 0
                from (
                    select distinct f.partition_id
                    from (
                        select d.partition_id
                        from queen.log_dlq d
                        where d.queue_id = any (array[v_queue])
                          and (coalesce(p_partition, '') = ''
                               or d.partition_id = any (v_partitions))
                          and queen.dlq_selects_v1(
                              row(d.*), p_group, p_from, v_upto, p_reason, p_cause)
                          and d.payload is not null
                          and (p_each or not queen.dlq_is_stranded_v1(row(d.*), c_readers))
                          and (v_start.partition_id is null
                               or (d.partition_id, d."offset")
                                   >= (v_start.partition_id, v_start."offset"))
                        order by d.queue_id, d.partition_id, d."offset", d.failed_at
                        limit p_limit
                    ) as f
                ) as s
                join queen.log_groups g on g.queue_id = v_queue
                where exists (
                          select
                          from queen.job_letters_rewound_v1(
                              g.id, s.partition_id, 0, 1::bigint << 62)
                      )
            );
    end loop;
    return query
    with matching as not materialized (
        select d.*
        from queen.log_dlq d
        where d.queue_id = any (array[v_queue])
          and (coalesce(p_partition, '') = '' or d.partition_id = any (v_partitions))
          and queen.dlq_selects_v1(row(d.*), p_group, p_from, v_upto, p_reason, p_cause)
    ), onward as not materialized (
        select m.*
        from matching m
        where m.payload is not null
          and (p_each or not queen.dlq_is_stranded_v1(row(m.*), c_readers))
          and (v_start.partition_id is null
               or (m.partition_id, m."offset") >= (v_start.partition_id, v_start."offset"))
    ), taken as (
        select m.id, m.partition_id, m."offset", length(m.payload) as bytes
        from onward m
        order by m.queue_id, m.partition_id, m."offset", m.failed_at
        limit p_limit
    ), originals as (
        select distinct on (d.partition_id, origin) d.*,
                        queen.dlq_origin_v1(d.partition_id, d."offset") as origin
        from taken d
        order by d.partition_id, origin, d."offset", d.id
    ), placed as (
        select o.*, row_number() over w as place, sum(o.bytes) over w - o.bytes as bytes_before
        from originals o
        window w as (order by o.partition_id, o."offset")
    ), step as (
        select d.*, o.place,
               p_each
               or queen.dlq_keeps_id_v1(d.id)
               or (d.id = o.id
                   and bool_or(
                       queen.dlq_pending_copy_v1(
                           d.partition_id, d.consumer_group, d."offset") is null)
                       over (partition by o.place)) as pushed
        from placed o
        cross join unnest(queen.dlq_of_origin_v1(o.partition_id, o.origin)) as letter (id)
        cross join lateral (select * from queen.log_dlq e where e.id = letter.id limit 1) as d
        where o.bytes_before < c_step_bytes
          and queen.dlq_selects_v1(row(d.*), p_group, p_from, v_upto, p_reason, p_cause)
          and (p_each or not queen.dlq_is_stranded_v1(row(d.*), c_readers))
    ), ahead as (
        select m.id
        from onward m
        where v_looks_ahead and m.id not in (select s.id from step s)
        order by m.queue_id, m.partition_id, m."offset", m.failed_at
        limit p_limit
    ), passed as (
        select count(*) as letters
        from (
            select
            from matching m
            where m.payload is not null and queen.dlq_is_stranded_v1(row(m.*), c_readers)
            order by m.queue_id, m.partition_id, m."offset", m.failed_at
        ) as s
        where not p_each
          and case
              when v_looks_ahead then not exists (select from ahead)
              else (select count(*) from taken) < p_limit
          end
    )
    select t.replayable, t.unreadable, v_upto, t.groups, t.partition_id, t.id, t.message_id,
           t.transaction_id, t.payload, (select p.letters from passed p), t.expired
    from (
        select 0 as place,
               case
                   when v_looks_ahead
                       then (select count(*) from step) + (select count(*) from ahead)
                   else queen.dlq_count_v1(
                           p_queue, p_group, p_partition, p_from, v_upto, p_reason, p_cause)
                           - count(*) - (select p.letters from passed p)
               end as replayable,
               count(*) as unreadable,
               coalesce(queen.dlq_receivers_v1(p_queue), '[]') as groups,
               null::uuid as partition_id,
               (select a.id from ahead a limit 1) as id,
               null::uuid as message_id,
               null::bytea as transaction_id,
               null::bytea as payload,
               count(*) filter (where queen.dlq_payload_expired_v1(without_payload.id)) as expired
        from (
            select m.id
            from matching m
            where m.payload is null
            order by m.queue_id, m."offset"
        ) as without_payload
        union all
        select case when s.pushed then s.place end, null, null, null, s.partition_id, s.id,
               s.message_id,
               case when s.pushed then s.transaction_id end,
               case when s.pushed then s.payload end, null
        from step s
    ) as t
    order by t.place nulls last;
    if p_limit > 0
    then -- an empty step tells a repeated replay that the first one succeeded
        perform queen.await_standby_v1();
    end if;
end
$$;
