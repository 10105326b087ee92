-- reader_sources_v1: the sources that a queue's options name, in their order.
--
-- Returns:    name, stored_name  of the source; entry  its element of the option `from`
--             condition  in the text form; NULL = every message matches
-- Tables:     none
-- Locks:      none
create or replace function queen.reader_sources_v1(p_reader queen.queues)
returns table (place bigint, name text, stored_name text, condition text, entry jsonb)
language sql stable
as $$
    select listed.place, source.name,
           queen.name_stored_v1(queen.name_tenant_v1(p_reader.name), source.name),
           coalesce(listed.entry ->> 'where', p_reader.reads_where),
           listed.entry
    from jsonb_array_elements(p_reader.reads_from) with ordinality as listed (entry, place),
         coalesce(listed.entry ->> 'queue', listed.entry #>> '{}') as source (name);
$$;
