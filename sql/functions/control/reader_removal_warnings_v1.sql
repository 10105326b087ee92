-- reader_removal_warnings_v1: the sources that a reading queue is about to lose before it has read
-- them to the end.
--
-- Parameters: p_from  its new option `from`, in the stored form; NULL = it reads none
-- Returns:    a text for each. Call it before the option and the places change.
-- Tables:     those of reader_links_v1 (read)
-- Locks:      none
create or replace function queen.reader_removal_warnings_v1(p_reader queen.queues, p_from jsonb)
returns setof text
language plpgsql stable
as $$
declare
    v_new queen.queues := p_reader;
begin
    if p_reader.reads_from is null or p_reader.reads_from = p_from then
        return;
    end if;
    v_new.reads_from := p_from;
    return query
    select format(
        'note: the source "%s" leaves from with a lag of %s, and those messages get no copy; to '
        'read them, list it again and seek the reader''s group there back',
        left(links.source, 64), links.lag)
    from queen.reader_links_v1(p_reader) as links
    where links.is_source
      and links.lag > 0
      and links.source not in (select kept.name from queen.reader_sources_v1(v_new) as kept);
end
$$;
