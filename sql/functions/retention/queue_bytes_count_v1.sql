-- queue_bytes_count_v1: one bounded step of counting the bytes of a queue (README.md).
--
-- Parameters: p_horizon  the start of the oldest open transaction
--             p_max_partitions  written partitions to visit, and a tenth of those of log_recounts
--             p_max_segments  counted per partition, after the first few
--             p_until  from then on, only a few segments are counted per partition
-- Returns:    least_bytes  the queue stores at least this much; NULL while deletions are left to
--                 take off
--             has_more     another step has work
-- Tables:     queue_bytes (update), log_recounts (delete, insert), log_partitions (read), those of
--             log_spans_count_v1
-- Locks:      none; the caller has the turn (age_limits_turn_v1)
create or replace function queen.queue_bytes_count_v1(
    p_count queen.queue_bytes,
    p_horizon timestamptz,
    p_max_partitions int,
    p_max_segments int,
    p_until timestamptz,
    out least_bytes bigint,
    out has_more boolean
)
language plpgsql
as $$
declare
    c_few_segments constant int := 16;
    v_count queen.queue_bytes := p_count;
    v_ids uuid[];
    v_id uuid;
    v_is_drained boolean;
    v_has_room boolean;
    v_from timestamptz;
    v_written record;
    v_counted record;
begin
    -- 1. Take the partitions that have lost messages, or that an earlier step did not finish.
    with taken as (
        delete from queen.log_recounts recount
        where recount.ctid = any (array(
            select listed.ctid
            from queen.log_recounts listed
            where listed.queue_id = p_count.queue_id
            limit 10 * p_max_partitions
        ))
        returning recount.partition_id
    )
    select array_agg(distinct taken.partition_id), count(*) < 10 * p_max_partitions,
           count(*) < p_max_partitions
    into v_ids, v_is_drained, v_has_room
    from taken;

    -- 2. Add the next page of written partitions, unless a page of earlier work was waiting.
    v_from := case when v_has_room then queen.queue_bytes_due_v1(p_count, p_horizon) end;
    if v_from is not null then
        if p_count.next_write_at is null then
            v_count.pass_at := clock_timestamp();
            v_count.horizon := p_horizon;
        end if;
        select array_agg(page.id) as ids, count(*) as size, max(page.last_write_at) as last_at
        into v_written
        from (
            select part.id, part.last_write_at
            from queen.log_partitions part
            where part.queue_id = p_count.queue_id and part.last_write_at >= v_from
            order by part.last_write_at
            fetch first (p_max_partitions) rows with ties
        ) as page;
        v_ids := v_ids || v_written.ids;
        v_count.next_write_at := case
            when v_written.size >= p_max_partitions
                then greatest(v_written.last_at + interval '1 microsecond', 'epoch')
        end;
    end if;

    -- 3. Count a few segments of all of them together, and then the rest of each while time lasts.
    has_more := not v_has_room or v_count.next_write_at is not null;
    if v_ids is not null then
        v_counted := queen.log_spans_count_v1(
            p_count.queue_id, v_ids, least(p_max_segments, c_few_segments));
        v_count.bytes := v_count.bytes + v_counted.added;
        v_ids := v_counted.unfinished;
    end if;
    foreach v_id in array coalesce(v_ids, '{}') loop
        if v_id = v_ids[1] or clock_timestamp() <= p_until then
            v_counted := queen.log_spans_count_v1(p_count.queue_id, array[v_id], p_max_segments);
            v_count.bytes := v_count.bytes + v_counted.added;
            continue when v_counted.unfinished is null;
        end if;
        insert into queen.log_recounts (queue_id, partition_id) values (p_count.queue_id, v_id);
        has_more := true;
    end loop;

    v_count.is_complete := v_count.is_complete or not has_more;
    if v_count is distinct from p_count then
        update queen.queue_bytes counted
        set generation = counted.generation + 1,
            bytes = v_count.bytes,
            is_complete = v_count.is_complete,
            pass_at = v_count.pass_at,
            horizon = v_count.horizon,
            next_write_at = v_count.next_write_at
        where counted.queue_id = p_count.queue_id and counted.generation = p_count.generation;
    end if;
    least_bytes := case when v_is_drained then v_count.bytes end;
end
$$;
