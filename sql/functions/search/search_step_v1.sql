-- search_step_v1: the next segments and dead letters of a search. The worker opens them, so that
-- PostgreSQL never sees what is searched for.
--
-- Parameters: p_queue, p_partition  '' = all
--             p_from, p_to  of created_at, inclusive; NULL = open
--             p_started     from search_count_v1; later messages are left out
--             p_hash        as for search_sources_v1
--             p_round, p_queue_id, p_name, p_below  the position; a NULL p_below is the partition's
--                 end
--             p_rows, p_bytes  most rows to read and bytes to search. One larger source makes a
--                 step of its own.
--             p_replays     include the replays that have outlasted their messages
-- Returns:    a row for each source, with the position at which it is next: its messages are those
--             from base_offset up to below - 1. `passed` counts the messages that hashes have ruled
--             out since the previous row.
--             The last row has no base_offset, and only says where to continue. Round 2 is the end
--             of the search.
-- Algorithm:  round 0 covers the hour before p_started, and round 1 all that is older. So a recent
--             message is found without reading the backlogs of the partitions before it. Writes
--             change no part of a position's order, and a message keeps its position when only its
--             dead letter or a replay is left.
-- Tables:     those of search_partitions_v1, search_replaying_groups_v1, search_sources_v1 and
--             log_cursor_start_v1
-- Locks:      none
create or replace function queen.search_step_v1(
    p_queue text,
    p_partition text,
    p_from timestamptz,
    p_to timestamptz,
    p_started timestamptz,
    p_rows int,
    p_queue_id uuid,
    p_name text,
    p_round int,
    p_below bigint,
    p_hash bytea,
    p_bytes int,
    p_replays boolean
)
returns table (
    round int,
    queue_id uuid,
    partition text,
    below bigint,
    passed bigint,
    base_offset bigint,
    queue text,
    partition_id uuid,
    created_at timestamptz,
    in_log boolean,
    blob bytea,
    message_id uuid,
    transaction_id bytea,
    is_replay boolean,
    payload_expired boolean
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off set enable_sort = off
as $$
declare
    c_recent_round constant int := 0;
    c_older_round constant int := 1;
    c_end_round constant int := 2;
    c_recent constant timestamptz := p_started - interval '1 hour';
    c_before constant timestamptz := least(p_to + interval '1 microsecond', p_started);
    c_opening_rows constant int := 5; -- what it costs to find a partition's first source
    v_from timestamptz;
    v_before timestamptz;
    v_rows int := 0;
    v_bytes bigint := 0;
    v_entry record; -- a row of search_partitions_v1
    v_source record;
    v_group_ids bigint[] := '{}'; -- those with replays in the queue v_groups_of
    v_groups_of uuid;
begin
    round := p_round;
    passed := 0;
    <<rounds>>
    while round < c_end_round loop
        -- 1. Find the round's range of times, and walk the partitions from the position on.
        v_from := greatest(
            p_from, case when round = c_recent_round then c_recent else '-infinity' end);
        v_before := least(c_before, case when round = c_older_round then c_recent end);
        for v_entry in
            select *
            from queen.search_partitions_v1(p_queue, p_partition, p_queue_id, p_name)
            where v_from < v_before
        loop
            queue_id := v_entry.queue_id;
            partition := v_entry.name;
            below := case when queue_id = p_queue_id and partition = p_name then p_below end;
            exit rounds when v_rows >= p_rows;
            v_rows := v_rows + 1;
            continue when ((v_entry.part).last_created_at >= v_from) is not true;

            -- 2. Open a partition that has been written since v_from.
            v_rows := v_rows + c_opening_rows;
            queue := queen.name_plain_v1(v_entry.queue);
            partition_id := (v_entry.part).id;
            below := coalesce(below, queen.log_cursor_start_v1(v_entry.part, v_before) + 1);
            if p_replays and (v_entry.part).log_start > 0 and v_groups_of is distinct from queue_id
            then
                -- The groups count as half a step at most, so that every step advances.
                select replaying.ids, v_rows + least(replaying.groups_read, p_rows / 2)
                into v_group_ids, v_rows
                from queen.search_replaying_groups_v1(queue_id) as replaying;
                v_groups_of := queue_id;
            end if;

            -- 3. Read its sources, newest first, until they are too old or the step is full.
            for v_source in
                select *
                from queen.search_sources_v1(
                    partition_id, (v_entry.part).log_start, below, p_hash, v_group_ids)
            loop
                exit when v_source.created_at < v_from;
                exit rounds when v_rows >= p_rows
                    or (v_bytes > 0 and v_bytes + v_source.bytes > p_bytes);
                v_rows := v_rows + 1;
                if v_source.end_offset < (v_entry.part).log_start then
                    v_rows := v_rows + cardinality(v_group_ids);
                end if;
                below := least(below, v_source.end_offset + 1);
                created_at := coalesce(v_source.created_at, v_source.failed_at);

                -- 4. Count a source that its hashes rule out. Return any other of this round.
                if v_source.ruled_out then
                    v_bytes := v_bytes + v_source.bytes;
                    passed := passed + below - v_source.base_offset;
                elsif (case
                           when v_source.created_at is null
                               then round = c_older_round and created_at < c_before
                           else least(created_at, (v_entry.part).last_created_at) < v_before
                       end)
                then
                    v_bytes :=
                        v_bytes + v_source.bytes + octet_length(queue) + octet_length(partition);
                    base_offset := v_source.base_offset;
                    in_log := v_source.failed_at is null;
                    is_replay := v_source.is_replay;
                    blob := v_source.blob;
                    -- Below the start of the log, this is the rule of dlq_payload_expired_v1.
                    payload_expired := blob is null and v_source.created_at is null;
                    message_id := v_source.message_id;
                    transaction_id := v_source.transaction_id;
                    return next;
                    passed := 0;
                end if;
                below := v_source.base_offset;
            end loop;
        end loop;

        -- 5. Start the next round at the first partition.
        round := round + 1;
        p_queue_id := '00000000-0000-0000-0000-000000000000';
        p_name := '';
        p_below := null;
    end loop;

    -- 6. Return the position at which the search continues.
    return query
    select round, coalesce(queue_id, p_queue_id), coalesce(partition, ''), below, passed,
           null::bigint as base_offset, null as queue, null::uuid as partition_id,
           null::timestamptz as created_at, null::boolean as in_log, null::bytea as blob,
           null::uuid as message_id, null::bytea as transaction_id, null::boolean as is_replay,
           null::boolean as payload_expired;
end
$$;
