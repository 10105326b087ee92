-- metrics_readers_v1: the samples that count the matches of reading queues without a copy.
--
-- Parameters: p_limit  how many pairs of a reader and a source are shown. The oldest come first, so
--                 that a series does not come and go.
-- Returns:    nothing about a pair whose counts are both 0
-- Tables:     queue_sources, queues (read)
-- Locks:      none
create or replace function queen.metrics_readers_v1(p_limit int)
returns table (family text, labels text, value bigint)
language sql stable
as $$
    with counted as materialized (
        select link.reader_id, link.source_id, link.duplicates, link.left_out,
               row_number() over (order by link.group_id) <= p_limit as is_shown
        from queen.queue_sources link
        where link.duplicates + link.left_out > 0
    )
    select figure.family,
           '{' || queen.prometheus_queue_v1(reader.name) || ','
               || queen.prometheus_label_v1('source', queen.name_plain_v1(source.name)) || '}',
           figure.value
    from counted
    join queen.queues reader on reader.id = counted.reader_id
    join queen.queues source on source.id = counted.source_id
    cross join lateral (
        values ('queen_reader_duplicate_messages_total', counted.duplicates),
               ('queen_reader_left_out_messages_total', counted.left_out)
    ) as figure (family, value)
    where counted.is_shown
    union all
    select 'queen_reader_omitted_series', '', count(*) filter (where not counted.is_shown)
    from counted
    having count(*) > 0;
$$;
