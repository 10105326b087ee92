-- flow_jobs_rewind_v1: makes the jobs that a cursor is to deliver again wait for their flows
-- (README.md).
--
-- Parameters: p_from, p_upto  their offsets, inclusive
-- Raises:     22023 if there are too many for one statement
-- Tables:     flow_jobs (insert, update), log_timers (insert), queues, log_segments (read), those
--             of flow_rewound_v1
-- Locks:      those of flow_places_keep_v1, then flow_jobs SKIP LOCKED.
--             The caller holds the cursor.
create or replace function queen.flow_jobs_rewind_v1(
    p_group queen.log_groups, p_partition_id uuid, p_from bigint, p_upto bigint
)
returns void
language plpgsql
as $$
declare
    c_most constant int := 20000;
    c_queue constant text := (select name from queen.queues where id = p_group.queue_id);
    v_open int8multirange;
    v_count int;
    v_job record;
    v_id uuid;
    v_at timestamptz;
    v_segment queen.log_segments;
    v_blobs bytea[];
begin
    -- 1. Find the rows that keep their places, and count the others.
    v_open := queen.flow_places_keep_v1(p_partition_id, p_from, p_upto);
    select count(*)
    into v_count
    from (
        select
        from queen.flow_rewound_v1(p_group.id, c_queue, p_partition_id, p_from, p_upto, v_open)
        limit c_most + 1
    ) as counted;
    if v_count > c_most then
        raise exception 'a seek or position can rewind at most % jobs of flows at once; '
            'go back in several shorter moves',
            c_most
            using errcode = '22023';
    end if;

    for v_job in
        select *
        from queen.flow_rewound_v1(p_group.id, c_queue, p_partition_id, p_from, p_upto, v_open)
        order by "offset"
    loop
        v_id := queen.uuid_v7_v1();
        v_at := greatest(clock_timestamp(), v_at + interval '1 microsecond');

        -- 2. A job with only a key is open at once.
        if v_job.concurrency is null and v_job.after is null then
            insert into queen.flow_jobs (
                message_id, key, state, kind, due_at, queue, timer_key, partition_id, "offset",
                watch, listed_at, rewound_from)
            values (v_id, v_job.key, 'open', v_job.kind, v_job.due_at, c_queue, v_job.job_id,
                    p_partition_id, v_job."offset", 'new', v_at, v_job.ended_as);
            continue;
        end if;

        -- 3. Any other needs a copy of its message. Each segment is taken apart once.
        if (v_job."offset" <= v_segment.end_offset) is not true then
            select stored.*
            into v_segment
            from queen.log_segments stored
            where stored.partition_id = p_partition_id and stored.base_offset <= v_job."offset"
            order by stored.base_offset desc
            limit 1;
            v_blobs := queen.log_segment_timers_v1(v_segment.blob);
        end if;
        continue when (cardinality(v_blobs) = v_segment.end_offset - v_segment.base_offset + 1
                       and v_job."offset" <= v_segment.end_offset) is not true;

        -- 4. The copy is held as a replay for this group. It keeps the job's turn.
        insert into queen.log_timers (
            queue, timer_key, partition, deliver_at, visible_at, txn, message_id, hash, blob,
            created_at, updated_at, push_digest, in_flow, reopens, is_job)
        values (c_queue, v_id, 'Default', v_at, 'infinity', convert_to(v_job.job_id, 'UTF8'), v_id,
                coalesce(
                    queen.job_hash_at_v1(p_partition_id, v_job."offset"), queen.flow_no_hash_v1()),
                v_blobs[v_job."offset" - v_segment.base_offset + 1], v_at, v_at,
                queen.push_digest_v1('Default', v_id::text), true, true, true);
        insert into queen.flow_jobs (
            message_id, key, state, kind, due_at, deliver_at, concurrency, cooldown_seconds, after,
            queue, timer_key, job_id, replayed_for, unfinished_in, replay_partition_id,
            replay_offset, replay_created_at, turn_id, rewound_from)
        values (v_id, v_job.key, 'held', v_job.kind, v_job.due_at,
                case when v_job.after is not null then v_at end,
                v_job.concurrency, v_job.cooldown_seconds, v_job.after, c_queue, v_id,
                v_job.job_id, p_group.id, v_job.unfinished_in, p_partition_id, v_job."offset",
                v_segment.created_at, v_job.turn_id, v_job.ended_as);

        -- 5. The copy stands for a failure that only this group has.
        if v_job.ended_as = 'failed' and v_job.unfinished_in <@ array[p_group.id] then
            perform from queen.flow_jobs where message_id = v_job.row_id for update skip locked;
            if found then
                perform queen.flow_jobs_replace_v1(array[v_job.row_id], p_replaced => true);
            end if;
        end if;
    end loop;
end
$$;
