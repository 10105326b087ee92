-- queue_route_listed_v1: the member `route` of a row in the list of queues.
--
-- Returns:    NULL if the queue is neither a reader nor a source
-- Algorithm:  Queen MQ's command line compares this with its file, so an absent condition is ''
--             and an absent partitionBy is 'same'. `holders` is empty, because a link is a copy.
--             It counts no backlog.
-- Tables:     those of reader_links_seen_v1 and reader_is_catching_up_v1 (read)
-- Locks:      none
create or replace function queen.queue_route_listed_v1(p_queue queen.queues)
returns json
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    return (
        select json_build_object(
            'from', coalesce(
                json_agg(entry order by links.ordinality) filter (where links.is_source), '[]'),
            'partitionBy', coalesce(p_queue.reads_partition_by, 'same'),
            'catchingUp', bool_or(
                case
                    when links.is_source then queen.reader_is_catching_up_v1(links.link)
                    else false
                end),
            'readers', coalesce(
                json_agg(entry order by links.ordinality) filter (where not links.is_source),
                '[]'),
            'holders', '[]'::json)
        from queen.reader_links_seen_v1(p_queue) with ordinality as links,
             json_build_object(
                 'queue', case when links.is_source then links.source else links.reader end,
                 'where', coalesce(links.condition, '')) as common,
             queen.filter_route_json_v1(common, links.filter_group) as entry
        where not (links.link).is_leaving
        having count(*) > 0
    );
end
$$;
