-- reader_chain_check_v1: refuses a new source that would close a loop, or make a chain too long.
--
-- Raises:     SQLSTATE 22R03
-- Algorithm:  a place that is leaving copies no later message, so it cannot close a loop.
-- Tables:     queue_sources (read)
-- Locks:      the caller holds that of readers_turn_v1
create or replace function queen.reader_chain_check_v1(p_reader queen.queues, p_source queen.queues)
returns void
language plpgsql
as $$
declare
    c_longest constant int := 8;
    v_above int;
    v_below int;
    v_loops boolean;
begin
    with recursive above (id, steps) as (
        select p_source.id, 0
        union
        select link.source_id, above.steps + 1
        from above
        join queen.queue_sources link on link.reader_id = above.id
        where above.steps < c_longest and not link.is_leaving
    )
    select max(above.steps), bool_or(above.id = p_reader.id)
    into v_above, v_loops
    from above;
    if v_loops then
        raise exception 'from "%": the queue would read itself',
            left(queen.name_plain_v1(p_source.name), 64)
            using errcode = '22R03';
    end if;

    with recursive below (id, steps) as (
        select p_reader.id, 0
        union
        select link.reader_id, below.steps + 1
        from below
        join queen.queue_sources link on link.source_id = below.id
        where below.steps < c_longest and not link.is_leaving
    )
    select max(below.steps)
    into v_below
    from below;
    if v_above + 1 + v_below > c_longest then
        raise exception 'from "%": a message would pass through % reading queues, the limit is %',
            left(queen.name_plain_v1(p_source.name), 64), v_above + 1 + v_below, c_longest
            using errcode = '22R03';
    end if;
end
$$;
