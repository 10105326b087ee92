-- search_timers_step_v1: the next timers of a search with includeWaiting. They precede
-- search_step_v1, so that a timer which fires during the search is found in the log.
--
-- Parameters: p_round, p_queue_id, p_name, p_after  the position. Round 1 has the timers that wait,
--                 and round 2 the cancelled ones. The others are as for search_step_v1.
-- Returns:    a row for each timer, with the position behind it. `passed` counts the timers that
--             hashes have ruled out since the previous row.
--             The last row has no blob, and says where to continue. Round 3 is the end of the
--             timers.
--             `started` replaces p_started, so that the search covers all timers that have fired so
--             far.
-- Algorithm:  the client can read a position, so it never names a foreign queue. It has that
--             queue's id, and the caller's last name and key in case that queue is deleted.
-- Tables:     queues, flow_jobs, log_groups, those of search_timer_queues_v1 and search_timers_v1
--             (read)
-- Locks:      none
create or replace function queen.search_timers_step_v1(
    p_queue text,
    p_partition text,
    p_from timestamptz,
    p_to timestamptz,
    p_started timestamptz,
    p_rows int,
    p_queue_id uuid,
    p_name text,
    p_round int,
    p_after text,
    p_hash bytea,
    p_bytes int
)
returns table (
    round int,
    queue_id uuid,
    queue text,
    key text,
    passed bigint,
    rows_read int,
    started timestamptz,
    blob bytea,
    partition text,
    created_at timestamptz,
    state text,
    run_at timestamptz,
    is_job boolean,
    consumer_group text
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off set enable_sort = off
as $$
declare
    c_end_round constant int := 3;
    c_no_id constant uuid := '00000000-0000-0000-0000-000000000000';
    c_queue_rows constant int := 3; -- what it costs to find a queue and its first timer
    v_bytes bigint := 0;
    v_size bigint;
    v_queue record; -- a row of search_timer_queues_v1
    v_timer record;
begin
    select p_round, p_queue_id, p_name, p_after into round, queue_id, queue, key;
    passed := 0;
    rows_read := 0;
    started := greatest(p_started, clock_timestamp());
    <<rounds>>
    while round < c_end_round loop
        -- 1. Walk the queues from the position on. A foreign queue is only counted.
        for v_queue in
            select * from queen.search_timer_queues_v1(p_queue, round, queue_id, queue)
        loop
            queue_id := coalesce(v_queue.id, c_no_id);
            exit rounds when rows_read >= p_rows and v_queue.id is not null;
            rows_read := rows_read + c_queue_rows;
            continue when not queen.scope_has_v1(v_queue.name);

            -- 2. Read the queue's timers from the position on, until the step is full.
            if queue <> queen.name_plain_v1(v_queue.name) then
                queue := queen.name_plain_v1(v_queue.name);
                key := '';
            end if;
            is_job := null;
            for v_timer in
                select * from queen.search_timers_v1(round, v_queue.id, v_queue.name, key)
            loop
                v_size := greatest(queen.log_segment_size_v1(v_timer.blob), length(v_timer.blob));
                exit rounds when rows_read >= p_rows
                    or (v_bytes > 0 and v_bytes + v_size > p_bytes);
                rows_read := rows_read + 1;
                key := v_timer.key;

                -- 3. Pass over a timer that does not match the partition, the times or the hash.
                continue when p_partition not in ('', v_timer.partition);
                continue when v_timer.created_at < p_from or v_timer.created_at > p_to;
                if position(v_timer.hash in p_hash) = 0 then
                    passed := passed + 1;
                    continue;
                end if;

                -- 4. Return the timer. A held replay for one group also names that group.
                v_bytes := v_bytes + v_size + octet_length(queue || key || v_timer.partition);
                blob := v_timer.blob;
                partition := v_timer.partition;
                created_at := v_timer.created_at;
                state := v_timer.state;
                run_at := v_timer.run_at;
                if is_job is null then
                    is_job := exists (
                        select
                        from queen.queues
                        where queues.id = v_queue.id and queen.queue_has_jobs_v1(queues)
                    );
                end if;
                consumer_group := null;
                if v_timer.replay_id is not null then
                    select (
                        select log_groups.consumer_group
                        from queen.log_groups
                        where log_groups.id = flow_jobs.replayed_for
                    )
                    into consumer_group
                    from queen.flow_jobs
                    where flow_jobs.message_id = v_timer.replay_id;
                end if;
                return next;
                passed := 0;
            end loop;
        end loop;

        -- 5. Start the next round at the first queue.
        select round + 1, c_no_id, '', '' into round, queue_id, queue, key;
    end loop;

    -- 6. Return the position at which the search continues.
    blob := null;
    return next;
end
$$;
