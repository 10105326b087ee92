-- truncate_step_v1: partition_truncate_v1 for a partition and for the filtered groups' copies of
-- its messages.
--
-- Parameters, Returns: as partition_truncate_v1
-- Algorithm:  a dry run in the source decides for all. Then the hidden queues are truncated, so
--             that their groups' losses are counted, then the source, and then the hidden queues
--             again, for what was copied meanwhile.
-- Tables, Locks: those of one call of partition_truncate_v1
create or replace function queen.truncate_step_v1(
    p_queue text,
    p_partition text,
    p_before bigint,
    p_options jsonb,
    p_state text,
    p_heads bytea[],
    p_rest bytea,
    out status int,
    out answer text,
    out state text,
    out deleted bigint,
    out blobs bytea[],
    out frames bigint[],
    out is_copy boolean
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    v_plan jsonb := nullif(p_state, ''); -- {targets, step, unfinished, answer}, or the source's own
    v_filters jsonb;
    v_target jsonb;
begin
    -- 1. List the hidden queues, each with its own offset.
    select jsonb_agg(
               jsonb_build_object(
                   'queue', copies.queue, 'before', queen.filter_offset_v1(copies.id, p_before),
                   'partitionId', copies.id))
    into v_filters
    from queen.queues,
         queen.log_catalog_named_v1(queues.id, p_partition) as original,
         queen.filter_partitions_v1(original.id) as copies
    where queues.name = p_queue and (v_plan is null or v_plan -> 'targets' -> 0 = '{}');
    if v_plan is null and v_filters is not null and not p_options @> '{"dryRun": true}' then
        select checked.status, checked.answer, 0
        into status, answer, deleted
        from queen.partition_truncate_v1(
            p_queue, p_partition, p_before, p_options || '{"dryRun": true}', '', null, null
        ) as checked;
        if status <> 200 then
            return;
        end if;
        v_plan := jsonb_build_object(
            'targets', v_filters || '{}', 'unfinished', answer::jsonb -> 'unfinished');
    end if;

    -- 2. Take a step in the first target. {} stands for the source.
    v_target := coalesce(v_plan -> 'targets' -> 0, '{}');
    select *
    into status, answer, state, deleted, blobs, frames, is_copy
    from queen.partition_truncate_v1(
        coalesce(v_target ->> 'queue', p_queue), p_partition,
        coalesce((v_target ->> 'before')::bigint, p_before),
        case v_target
            when '{}' then p_options
            else v_target || '{"force": true, "override": true}'
        end,
        case when v_plan ? 'targets' then coalesce(v_plan ->> 'step', '') else p_state end,
        p_heads, p_rest);
    if (v_plan ? 'targets') is not true or v_target = '{}' and status <> 200 then
        return;
    end if;

    -- 3. Say how to go on. A hidden queue that has gone meanwhile is finished too.
    deleted := case v_target when '{}' then deleted else 0 end;
    v_plan := v_plan || jsonb_build_object('step', state);
    if status is not null and v_target = '{}' then
        v_plan := v_plan || jsonb_build_object(
            'targets', coalesce(v_filters, '[]'),
            'answer', answer::jsonb || jsonb_build_object('unfinished', v_plan -> 'unfinished'));
    elsif status is not null then
        v_plan := v_plan #- '{targets,0}';
    end if;
    if v_plan -> 'targets' = '[]' then
        select 200, v_plan ->> 'answer' into status, answer;
    else
        select null, null, v_plan into status, answer, state;
    end if;
end
$$;
