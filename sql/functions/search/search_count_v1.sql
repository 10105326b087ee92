-- search_count_v1: one bounded step of counting the messages that a search has to look at.
--
-- Parameters: as for search_step_v1. The count has a position of its own, and p_started is NULL in
--             its first step.
-- Returns:    started   the time at which the search began. It is after all stored messages, even
--                 if the clock was set back.
--             messages  of this step. For dead letters that have outlasted their messages it has an
--                 estimate.
--             queue_id, partition  where to continue; NULL = all are counted
-- Tables:     log_partitions, log_catalog, those of search_partitions_v1 and log_cursor_start_v1
--             (read)
-- Locks:      none
create or replace function queen.search_count_v1(
    p_queue text,
    p_partition text,
    p_from timestamptz,
    p_to timestamptz,
    p_started timestamptz,
    p_rows int,
    p_queue_id uuid,
    p_name text,
    out started timestamptz,
    out messages bigint,
    out queue_id uuid,
    out partition text
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off set enable_sort = off
as $$
declare
    c_halving_rows constant int := 10; -- what it costs to find a time in a partition
    v_before timestamptz;
    v_rows int := 0;
    v_at record;
    v_part queen.log_partitions;
begin
    -- last_write_at lags by up to a second.
    started := coalesce(
        p_started,
        (
            select max(p.last_write_at) + interval '1 second'
            from queen.log_partitions p
            where p.queue_id <> '00000000-0000-0000-0000-000000000000'
            having max(p.last_write_at) > clock_timestamp()
        ),
        clock_timestamp());
    v_before := least(p_to + interval '1 microsecond', started);
    messages := 0;
    for v_at in
        select * from queen.search_partitions_v1(p_queue, p_partition, p_queue_id, p_name)
    loop
        if v_rows >= p_rows then
            queue_id := v_at.queue_id;
            partition := v_at.name;
            return;
        end if;
        v_rows := v_rows + 1;
        v_part := v_at.part;
        continue when v_part.id is null or v_part.last_created_at < p_from;
        if p_from is not null or v_part.last_created_at >= v_before then
            v_rows := v_rows + c_halving_rows;
        end if;
        messages := messages
            + greatest(
                queen.log_cursor_start_v1(v_part, v_before)
                    - queen.log_cursor_start_v1(v_part, p_from),
                0);
        if v_part.log_start > 0 then
            messages := messages
                + (
                    select least(k.dead, v_part.log_start) from queen.log_catalog_v1(v_part.id) as k
                );
        end if;
    end loop;
end
$$;
