-- why_readers_stuck_v1: the sources from which a fault keeps a reading queue from copying.
--
-- Returns:    source  its stored name
-- Algorithm:  a short wait is left out, as when one host lacks a key and another one copies.
-- Tables:     those of reader_links_v1 (read)
-- Locks:      none
create or replace function queen.why_readers_stuck_v1(p_reader queen.queues)
returns table (source text, obstacle text, lag bigint, oldest timestamptz)
language sql stable
as $$
    select queen.name_stored_v1(queen.name_tenant_v1(p_reader.name), links.source),
           links.obstacle, links.lag, links.oldest
    from queen.reader_links_v1(p_reader) as links
    join queen.why_reader_advice_v1() as advice on advice.obstacle = links.obstacle
    where links.is_source
      and advice.is_fault
      and links.oldest < clock_timestamp() - interval '10 seconds';
$$;
