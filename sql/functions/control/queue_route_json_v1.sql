-- queue_route_json_v1: the members `route` and `routeCounts` of a queue's page.
--
-- Returns:    NULL if the queue is neither a reader nor a source
-- Tables:     those of reader_links_v1 and reader_counts_v1 (read)
-- Locks:      none
create or replace function queen.queue_route_json_v1(p_queue queen.queues)
returns json
language plpgsql stable
as $$
declare
    v_from json;
    v_readers json;
    v_counts json;
begin
    select json_agg(entry order by links.ordinality) filter (where links.is_source),
           json_agg(entry order by links.ordinality) filter (where not links.is_source),
           json_strip_nulls(
               json_build_object(
                   'from',
                   json_agg(counts order by links.ordinality) filter (where links.is_source),
                   'readers',
                   json_agg(counts order by links.ordinality) filter (where not links.is_source)))
    into v_from, v_readers, v_counts
    from queen.reader_links_v1(p_queue) with ordinality as links,
         json_build_object(
             'queue', case when links.is_source then links.source else links.reader end,
             'where', links.condition,
             'oldestUnconsumedAt', queen.time_text_v1(links.oldest)::json,
             'lag', links.lag,
             'duplicates', (links.link).duplicates,
             'obstacle', links.obstacle,
             'obstacleDetail', links.detail) as common,
         queen.filter_route_json_v1(common, links.filter_group) as entry,
         queen.reader_counts_v1(links.link) as counted,
         queen.filter_route_json_v1(
             json_build_object(
                 'queue', entry -> 'queue', 'judged', counted.judged, 'matched', counted.matched),
             links.filter_group) as counts
    where not (links.link).is_leaving;
    return (
        select json_build_object(
            'route', json_object_agg(member.name, member.value), 'routeCounts', v_counts)
        from (
            values ('from', v_from),
                   ('partitionBy', to_json(p_queue.reads_partition_by)),
                   ('readers', v_readers),
                   ('holders', case when v_readers is not null then json '[]' end)
        ) as member (name, value)
        where member.value is not null
        having count(*) > 0
    );
end
$$;
