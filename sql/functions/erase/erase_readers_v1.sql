-- erase_readers_v1: the queues that read this one, directly or through others. An erase leaves
-- their copies.
--
-- Returns:    names   a JSON array of those that the caller may see, each after its sources; NULL
--                 if there is none
--             hidden  how many others there are
-- Tables:     queues, queue_sources (read)
-- Locks:      none
create or replace function queen.erase_readers_v1(p_queue text, out names text, out hidden bigint)
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    with recursive below (id, steps) as (
        select queues.id, 0
        from queen.queues
        where queues.name = p_queue
        union
        select link.reader_id, below.steps + 1
        from below
        join queen.queue_sources link on link.source_id = below.id
    ),
    readers as (
        select (select queues.name from queen.queues where queues.id = below.id) as name,
               max(below.steps) as steps
        from below
        where below.steps > 0
        group by below.id
    )
    select to_json(
               array_agg(queen.name_plain_v1(readers.name) order by readers.steps, readers.name)
                   filter (where queen.scope_has_v1(readers.name)))::text,
           count(*) filter (where not queen.scope_has_v1(readers.name))
    from readers;
$$;
