-- partition_erase_v1: one step of erasing all that is stored of a partition, or of counting it.
--
-- Parameters: p_queue, p_partition  neither need exist. Default includes the job partition.
--             p_state  '', or `state` of the step before
--             p_step   rows of a step
-- Returns:    state    NULL = done
--             counts   by kind, over all steps so far, as a JSON object
--             counted  what this step has added to them
--             queue_exists
-- Raises:     55P03 if the partition stays locked; 22023 for a name that would mislead
-- Algorithm:  README.md. The state has the stage, the place in it, the counts, and the ids of the
--             dropped partitions. It only saves work: a call that starts again finds what is left.
-- Tables:     dropped_partitions (update), those of erase_stages_v1 and the functions called
-- Locks:      those of one call of erase_rows_v1, queue_clear_v2, erase_drop_v1 or
--             log_deleted_partition_v1, or rows of dropped_partitions ascending by id
create or replace function queen.partition_erase_v1(
    p_queue text,
    p_partition text,
    p_dry_run boolean,
    p_state text,
    p_step int default 1000,
    out state text,
    out counts text,
    out counted bigint,
    out queue_exists boolean
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_most_tries constant int := 50; -- of the drop
    c_state constant jsonb := coalesce(nullif(p_state, ''), '{"stage": 1, "counts": {}}');
    c_place constant int := c_state ->> 'stage';
    c_after constant text := c_state ->> 'after';
    c_queue_id constant uuid := (select queues.id from queen.queues where queues.name = p_queue);
    c_names constant text[] := case p_partition
        when 'Default' then array[p_partition, queen.job_partition_name_v1()]
        else array[p_partition]
    end;
    c_live_ids constant uuid[] := array(select queen.partitions_named_v1(c_queue_id, p_partition));
    c_ids constant uuid[] := c_live_ids || array(
        select copies.id
        from unnest(c_live_ids) as live (id),
             queen.filter_partitions_v1(live.id) as copies
    );
    v_dropped_ids uuid[] := (c_state ->> 'dropped')::uuid[]; -- NULL before the drop
    v_counts jsonb := c_state -> 'counts';
    v_stage record;
    v_id uuid;
    v_next text; -- where the stage continues; NULL = it is done
begin
    if p_partition = queen.job_partition_name_v1() then
        raise exception 'partition % is reserved; jobs are in Default', p_partition
            using errcode = '22023';
    end if;
    if p_partition = 'Default'
        and exists (select from queen.queues where queues.id = c_queue_id and queues.spread > 0)
    then
        raise exception 'the queue has the option spread, so the messages for Default are in the '
            'partitions Default-0, Default-1 and so on; erase those'
            using errcode = '22023';
    end if;
    select *
    into strict v_stage
    from queen.erase_stages_v1(v_dropped_ids)
    offset c_place - 1
    limit 1;

    -- 1. Take one step of the stage.
    if v_stage.relation is not null then
        select *
        into counted, v_next
        from queen.erase_rows_v1(
            case when p_dry_run then 'count' else v_stage.action end,
            v_stage, p_queue, c_queue_id, c_names,
            coalesce(v_dropped_ids, c_ids || queen.erase_dropped_ids_v1(p_queue, p_partition)),
            c_after, p_step);
    elsif v_stage.action = 'drop' and p_dry_run then
        select sum(partition.last_offset + 1 - partition.log_start)
        into counted
        from unnest(c_live_ids) as live (id), queen.log_partition_v1(live.id) as partition;
        v_dropped_ids := c_ids || queen.erase_dropped_ids_v1(p_queue, p_partition);
    elsif p_dry_run then
        null;
    elsif v_stage.action = 'clear' then
        select step.cleared, step.next
        into counted, v_next
        from queen.queue_clear_v2(
            p_queue, p_partition, coalesce(c_after, ''),
            p_step => greatest(p_step / 20, 1), p_counts => false) as step;
    elsif v_stage.action = 'drop' then
        counted := queen.erase_drop_v1(c_queue_id, p_partition);
        if counted is not null then
            v_dropped_ids := queen.erase_dropped_ids_v1(p_queue, p_partition);
        elsif coalesce(c_after::int, 1) < c_most_tries then
            v_next := coalesce(c_after::int, 1) + 1;
        else
            raise lock_not_available using message = 'the partition stays locked';
        end if;
    elsif v_stage.action = 'purge' then
        select marked.partition_id
        into v_id
        from queen.log_deleted_partitions as marked
        where marked.partition_id = any (v_dropped_ids)
        order by marked.partition_id
        limit 1
        for update;
        if found then
            perform queen.log_deleted_partition_v1(v_id, p_step);
            v_next := '';
        end if;
    else
        update queen.dropped_partitions
        set digest = null, erased = true
        where dropped_partitions.id in (
            select dropped.id
            from queen.dropped_partitions as dropped
            where dropped.id = any (v_dropped_ids)
            order by dropped.id
            for update
        );
        perform queen.await_standby_v1();
    end if;

    -- 2. Add its count, and say where to go on.
    counted := case when v_stage.kind is null then 0 else coalesce(counted, 0) end;
    if counted > 0 then
        v_counts := v_counts
            || jsonb_build_object(
                v_stage.kind, counted + coalesce((v_counts ->> v_stage.kind)::bigint, 0));
    end if;
    select '{' || string_agg(format('"%s":%s', kind, coalesce(v_counts ->> kind, '0')), ',') || '}'
    into counts
    from unnest(
        '{messages, retries, deadLetters, timers, schedules, outbox, traces, cursors, streamState,
          jobHistory, dedupRecords}'::text[]) as kind;
    queue_exists := c_queue_id is not null;
    if v_stage.action <> 'finish' then
        state := jsonb_build_object(
            'stage', c_place + (v_next is null)::int,
            'after', v_next,
            'counts', v_counts,
            'dropped', v_dropped_ids::text);
    end if;
end
$$;
