-- reader_links_seen_v1: the sources of a queue in their order, then its readers by name.
-- Places that are leaving count too.
--
-- Returns:    is_source  the row is about one of the queue's sources
--             reader, source  plain names; condition  as of reader_sources_v1
--             sees_source  the caller may see the source
--             filter_group  the filtered group whose hidden queue the reader is
-- Algorithm:  a reader or filtered group that the caller may not see is left out. So is a source,
--             unless the caller manages the reader, and so has that name in its options.
-- Tables:     queue_sources, queues (read)
-- Locks:      none
create or replace function queen.reader_links_seen_v1(p_queue queen.queues)
returns table (
    is_source boolean,
    link queen.queue_sources,
    reader text,
    source text,
    condition text,
    partition_by text,
    sees_source boolean,
    filter_group text
)
language plpgsql stable
rows 2
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
begin
    if p_queue.reads_from is null
        and not exists (select from queen.queue_sources where queue_sources.source_id = p_queue.id)
        and not exists (select from queen.queue_sources where queue_sources.reader_id = p_queue.id)
    then
        return;
    end if;
    return query
    select found.is_source, found.link, queen.name_plain_v1(reader.name),
           queen.name_plain_v1(source.name), listed.condition, reader.reads_partition_by,
           queen.scope_has_v1(source.name), (reader.queue).filter_group
    from (
        select true as is_source, incoming as link
        from queen.queue_sources incoming
        where incoming.reader_id = p_queue.id
        union all
        select false, outgoing
        from queen.queue_sources outgoing
        where outgoing.source_id = p_queue.id
    ) as found
    cross join lateral (
        select queues as queue, queues.name, queues.reads_partition_by
        from queen.queues
        where queues.id = (found.link).reader_id
        limit 1
    ) as reader
    cross join lateral (
        select queues.name from queen.queues where queues.id = (found.link).source_id limit 1
    ) as source
    left join lateral queen.reader_sources_v1(reader.queue) as listed
        on listed.stored_name = source.name
    where case
              when found.is_source
                  then not queen.scope_is_consumer_v1() or queen.scope_has_v1(source.name)
              else queen.scope_has_v1(reader.name)
                  and queen.group_is_visible_v1((reader.queue).filter_group)
          end
    order by not found.is_source, reader.name, listed.place;
end
$$;
