-- reader_needs_source_v1: whether a reader lists a source, or has yet to judge messages from the
-- time when it did.
--
-- Tables:     those of the functions called (read)
-- Locks:      none
create or replace function queen.reader_needs_source_v1(p_link queen.queue_sources)
returns boolean
language sql stable
as $$
    select not p_link.is_leaving
        or queen.reader_lags_v1(p_link, queen.reader_rules_end_v1(p_link.group_id));
$$;
