-- partition_truncate_v1: one step of deleting a partition's messages before an offset.
--
-- Parameters: p_options  {force, dryRun, override, partitionId}
--             p_state    '', or `state` of the step before
--             p_heads, p_rest  the parts of `blobs` of the step before (segment_split()). Only the
--                 boundary segment has a rest. A copy that cannot be read has no head.
--             p_step     segments of a step
-- Returns:    status, answer  the HTTP answer; NULL = call again with `state`
--             deleted  the messages that this step has deleted
--             blobs, frames  aligned: the worker is to split each segment after so many messages
--             is_copy  the blobs are leased segments that are deleted already
-- Algorithm:  README.md
-- Tables:     queues, log_dlq, retired_partitions (read), those of log_segment_split_v1,
--             truncate_cut_v1 and truncate_copies_strip_v1
-- Locks, in order: that of age_limits_turn_v1, if a group will lose messages; log_partitions FOR NO
--             KEY UPDATE; its cursors FOR UPDATE ascending by group; those of log_segment_split_v1
--             and truncate_cut_v1. Or those of truncate_copies_strip_v1.
create or replace function queen.partition_truncate_v1(
    p_queue text,
    p_partition text,
    p_before bigint,
    p_options jsonb,
    p_state text,
    p_heads bytea[],
    p_rest bytea,
    p_step int default 1000,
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
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_force constant boolean := p_options @> '{"force": true}';
    c_dry_run constant boolean := p_options @> '{"dryRun": true}';
    c_state constant jsonb := coalesce(nullif(p_state, ''), '{"deleted": 0, "unfinished": {}}');
    c_digest constant bytea := c_state ->> 'digest';
    c_queue constant queen.queues := (
        select queue from queen.queues queue where queue.name = p_queue
    );
    v_partition queen.log_partitions := coalesce(
        (select part from queen.log_partition_named_v1(c_queue.id, p_partition) as part),
        queen.log_partition_retired_v1(c_queue.id, p_partition));
    c_has_work constant boolean := not c_dry_run
        and p_before between v_partition.log_start + 1 and v_partition.last_offset + 1;
    v_unfinished jsonb := c_state -> 'unfinished'; -- what the groups have lost so far
    v_behind jsonb;
    v_start bigint;
    v_end bigint;
    v_bases bigint[];
begin
    deleted := 0;

    -- 1. Lock the partition and its cursors if there is something to delete, and read it again.
    if c_has_work then
        perform queen.age_limits_turn_v1(p_wait => true)
        where c_force and queen.truncate_unfinished_v1(v_partition, p_before - 1) <> '{}';
        perform queen.log_partitions_lock_v1(array[v_partition.id], p_wait => true);
        perform
        from (
            select array_agg(v_partition.id) as ids, array_agg(reader.consumer_group) as groups
            from queen.log_cursors_v1(v_partition) as reader
        ) as cursors, queen.log_cursors_lock_v1(cursors.ids, cursors.groups);
        v_partition := (select part from queen.log_partition_v1(v_partition.id) as part);
    end if;

    -- 2. Refuse what must not be truncated.
    select refusal.status,
           json_strip_nulls(json_build_object('error', refusal.error, 'code', refusal.code))
    into status, answer
    from queen.truncate_refusal_v1(
        c_queue, v_partition, p_partition, p_before,
        coalesce(c_state ->> 'partitionId', p_options ->> 'partitionId')::uuid,
        p_options @> '{"override": true}') as refusal;
    if found then
        return;
    end if;
    v_behind := queen.truncate_unfinished_v1(v_partition, p_before - 1);
    if v_behind <> '{}' and not c_force then
        status := 409;
        answer := json_strip_nulls(
            queen.truncate_unfinished_json_v1(c_queue.id, v_behind, p_before));
        return;
    end if;

    -- 3. Take the step. Without the turn, a group has only just fallen behind, and the next step
    --    waits for it.
    v_start := greatest(v_partition.log_start, queen.log_cleared_upto_v1(v_partition.id) + 1);
    if c_dry_run then
        deleted := greatest(p_before - v_start, 0);
        v_unfinished := v_behind;
    elsif c_has_work and (v_behind = '{}' or queen.age_limits_turn_v1()) then
        perform queen.log_segment_split_v1(v_partition.id, p_before, c_digest, p_heads[1], p_rest)
        where p_rest is not null;
        v_end := queen.truncate_step_end_v1(v_partition, p_before, p_step);
        if v_end is not null then
            deleted := greatest(v_end + 1 - v_start, 0);
            v_unfinished := queen.truncate_unfinished_v1(v_partition, v_end, v_unfinished);
            perform queen.truncate_cut_v1(v_partition, v_end);
        end if;
    elsif c_state ? 'copies' then
        perform queen.truncate_copies_strip_v1(
            v_partition.id, (c_state ->> 'copies')::bigint[], p_heads);
    end if;

    -- 4. Say how to go on, if anything is left.
    if not c_dry_run then
        v_end := queen.truncate_step_end_v1(v_partition, p_before, 1);
        if v_end is null then
            select *
            into v_bases, frames, blobs, is_copy
            from queen.truncate_handout_v1(v_partition.id, p_before, p_step);
        end if;
        if v_end is not null or blobs is not null then
            state := jsonb_strip_nulls(jsonb_build_object(
                'partitionId', v_partition.id,
                'deleted', (c_state ->> 'deleted')::bigint + deleted,
                'unfinished', v_unfinished,
                'digest', case when not is_copy then sha256(blobs[1]) end,
                'copies', case when is_copy then v_bases::text end));
            return;
        end if;
        perform queen.await_standby_v1();
    end if;

    -- 5. Answer. json_strip_nulls also removes the blanks.
    status := 200;
    answer := json_strip_nulls(json_build_object(
        'success', true,
        'dryRun', c_dry_run,
        'queue', queen.name_plain_v1(p_queue),
        'partition', p_partition,
        'partitionId', v_partition.id,
        'deleted', (c_state ->> 'deleted')::bigint + deleted,
        'logStartOffset', greatest(v_start, p_before),
        'highWatermark', v_partition.last_offset + 1,
        'unfinished', queen.truncate_groups_json_v1(c_queue.id, v_unfinished),
        'deadLettersKept', (
            select count(*)
            from queen.log_dlq letter
            where letter.partition_id = v_partition.id and letter."offset" < p_before
        )));
end
$$;
