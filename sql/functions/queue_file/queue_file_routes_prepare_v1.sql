-- queue_file_routes_prepare_v1: lets a queue file set its routes one queue at a time.
--
-- Parameters: p_options  from queue_file_options_v1, aligned with p_queues
-- Returns:    the indexes of p_queues in the order in which to configure them
-- Algorithm:  it ends each intake that the file lacks, so no old route is mistaken for a loop or
--             keeps a queue from becoming a job queue. The option `from` stays until the caller
--             sets it. Sources come before their readers, which then see their new options.
--             The order within a loop or an overlong chain is arbitrary; configure refuses both.
-- Tables:     queues, queue_sources (read), those of reader_leave_v1
-- Locks:      those of reader_leave_v1. The caller holds the queues, and the lock of
--             readers_turn_v1 if one of them is or becomes a reader.
create or replace function queen.queue_file_routes_prepare_v1(p_queues text[], p_options jsonb[])
returns int[]
language plpgsql
as $$
declare
    c_longest_chain constant int := 8; -- as in reader_chain_check_v1
    v_readers text[];
    v_sources text[];
begin
    -- 1. List the file's routes.
    select array_agg(listed.name), array_agg(source.stored_name)
    into v_readers, v_sources
    from unnest(p_queues, p_options) as listed (name, options),
         queen.reader_sources_v1(
             jsonb_populate_record(
                 null::queen.queues,
                 jsonb_build_object('name', listed.name, 'reads_from', listed.options -> 'from'))
         ) as source;

    -- 2. End the other routes into its queues.
    perform queen.reader_leave_v1(ended.link, ended.reader)
    from (
        select link, reader
        from queen.queues reader
        join queen.queue_sources link on link.reader_id = reader.id
        join queen.queues source on source.id = link.source_id
        where reader.name = any (p_queues)
          and not link.is_leaving
          and (reader.name, source.name) not in (select * from unnest(v_readers, v_sources))
        order by link.group_id
    ) as ended;

    -- 3. Sort the queues by the longest chain that leads to each.
    return array(
        with recursive chains (name, steps) as (
            select unnest(p_queues), 0
            union
            select route.reader, chains.steps + 1
            from chains
            join unnest(v_readers, v_sources) as route (reader, source)
                on route.source = chains.name
            where chains.steps < c_longest_chain
        )
        select listed.place
        from unnest(p_queues) with ordinality as listed (name, place)
        join chains on chains.name = listed.name
        group by listed.place
        order by max(chains.steps), listed.place
    );
end
$$;
