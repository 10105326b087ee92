-- erase_origins_v1: the rows of reader_origins, as they apply to the name of one partition.
--
-- Returns:    source, reader  stored names
--             is_read  the reader still has that source
--             moves    a copy's partition may have another name than that of its message
-- Tables:     reader_origins, queues, queue_sources (read)
-- Locks:      none
create or replace function queen.erase_origins_v1(p_partition text)
returns table (source text, reader text, is_read boolean, moves boolean)
language sql stable
as $$
    select origin.source, reader.name,
           exists (
               select
               from queen.queues source
               join queen.queue_sources link on link.source_id = source.id
               where source.name = origin.source and link.reader_id = reader.id
               offset 0
           ),
           case p_partition when 'Default' then origin.moves_default else origin.moves_named end
    from queen.reader_origins origin
    join queen.queues reader on reader.id = origin.reader_id;
$$;
