-- metrics_readers_v1: the samples that count what reading queues have judged, matched and dropped.
--
-- Returns:    nothing about a pair of a reader and a source that has never counted a message
-- Algorithm:  it shows 1,000 pairs, the oldest, so that a series seldom goes.
-- Tables:     queue_sources, queues, those of reader_counts_v1 (read)
-- Locks:      none
create or replace function queen.metrics_readers_v1()
returns table (family text, labels text, value bigint)
language sql stable
as $$
    with counted as materialized (
        select link.reader_id, link.source_id, counts.judged, counts.matched, link.duplicates,
               row_number() over (order by link.group_id) <= 1000 as is_shown
        from queen.queue_sources link
        join queen.visible_queues_v1(p_all_tenants => true) as reader on reader.id = link.reader_id
        cross join lateral queen.reader_counts_v1(link) as counts
        where counts.generation + link.duplicates > 0
    )
    select figure.family,
           '{' || queen.prometheus_queue_v1(reader.name) || ','
               || queen.prometheus_label_v1('source', queen.name_plain_v1(source.name)) || '}',
           figure.value
    from counted
    join queen.queues reader on reader.id = counted.reader_id
    join queen.queues source on source.id = counted.source_id
    cross join lateral (
        values ('queen_reader_judged_messages_total', counted.judged),
               ('queen_reader_matched_messages_total', counted.matched),
               ('queen_reader_duplicate_messages_total', counted.duplicates)
    ) as figure (family, value)
    where counted.is_shown
    union all
    select 'queen_reader_omitted_series', '', count(*) filter (where not counted.is_shown)
    from counted
    having count(*) > 0;
$$;
