-- dlq_replay_plan_v1: the next step of a bulk replay, and how much there is to replay in all.
--
-- Parameters: p_queue .. p_reason  as for dlq_matching_v1, except that p_to is never later than now
--             p_limit              most dead letters in the step; 0 for a dry run
-- Returns:    no row if the queue does not exist. Otherwise first a row with the columns up to `groups`:
--                 replayable, unreadable  matching dead letters with and without a payload
--                 upto                    the p_to that was applied
--                 groups                  the queue's consumer groups, as a JSON array
--             then a row with the other columns for each dead letter of the step, by partition id and
--             offset. A step ends once it holds 4 MiB.
-- Tables:     log_dlq, log_partitions, queues, consumer_groups_metadata (read)
-- Locks:      none
create or replace function queen.dlq_replay_plan_v1(p_queue text, p_group text, p_partition text, p_from timestamptz,
                                                    p_to timestamptz, p_reason text, p_limit int)
returns table (replayable bigint, unreadable bigint, upto timestamptz, groups text,
               id uuid, partition_id uuid, payload bytea)
language plpgsql
set plan_cache_mode = force_custom_plan
as $$
#variable_conflict use_column
declare
    c_step_bytes constant bigint := 4 << 20;
    v_upto constant timestamptz := least(p_to, clock_timestamp());
    v_queue constant uuid := (select q.id from queen.queues q where q.name = p_queue);
begin
    if v_queue is null then
        return;
    end if;
    return query
    with matching as not materialized (
        select * from queen.dlq_matching_v1(p_queue, p_group, p_partition, p_from, v_upto, p_reason)
    ), step as (
        select d.id, d.partition_id, d.payload, row_number() over w as place,
               sum(length(d.payload)) over w - length(d.payload) as bytes_before
        from (select * from matching m where m.payload is not null
              order by m.partition_id, m."offset", m.failed_at, m.id limit p_limit) as d
        window w as (order by d.partition_id, d."offset", d.failed_at, d.id)
    )
    select t.replayable, t.unreadable, v_upto, t.groups, t.id, t.partition_id, t.payload
    from (select 0 as place, count(m.payload) as replayable, count(*) - count(m.payload) as unreadable,
                 (select coalesce(json_agg(g.consumer_group order by g.consumer_group), '[]')::text
                  from queen.consumer_groups_metadata g where g.queue_id = v_queue) as groups,
                 null::uuid as id, null::uuid as partition_id, null::bytea as payload
          from matching m
          union all
          select s.place, null, null, null, s.id, s.partition_id, s.payload
          from step s where s.bytes_before < c_step_bytes) as t
    order by t.place;
    if p_limit > 0 then -- an empty step tells a repeated replay that the first one succeeded
        perform queen.await_standby_v1();
    end if;
end
$$;
