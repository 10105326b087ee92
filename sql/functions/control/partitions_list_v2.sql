-- partitions_list_v2: the partitions of one queue or of all.
--
-- Parameters: p_queue   '' = all queues
--             p_search  in the partition's name; see listing_finds_v1
--             p_sort    'pending' = largest backlog first; otherwise by queue and name
--             p_limit, p_offset
--             p_count   adds the total, and each partition's message counts and oldest pending
--                 message
-- Returns:    the answer of GET /api/v1/resources/partitions, as text
-- Algorithm:  one pass through the index of names finds the first matches, and counts them if there
--             is a search.
-- Tables:     queues, log_catalog, those of partitions_pending_v1 and partition_load_v2 (read)
-- Locks:      none
create or replace function queen.partitions_list_v2(
    p_queue text, p_search text, p_sort text, p_limit int, p_offset int, p_count boolean
)
returns text
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_custom_plan
as $$
declare
    v_queues constant uuid[] := array(
        select queues.id
        from queen.visible_queues_v1() as queues
        where p_queue = '' or queues.name = p_queue
        order by queues.name
    );
    c_first constant bigint := p_limit::bigint + p_offset;
    v_page uuid[];
    v_matches bigint;
begin
    -- 1. Find the first matches by queue and name, up to the end of the page.
    select array_agg(matching.id) filter (where matching.place <= c_first), count(*)
    into v_page, v_matches
    from unnest(v_queues) as queue (id)
    cross join lateral (
        select log_catalog.id,
               row_number() over (order by log_catalog.name rows unbounded preceding) as place
        from queen.log_catalog
        where log_catalog.queue_id = queue.id
          and queen.listing_finds_v1(queen.partition_label_v1(log_catalog.name), p_search)
        order by log_catalog.name
        limit case when p_search = '' or not p_count then c_first end
    ) as matching;

    -- 2. To sort by backlog, rank them together with the partitions that have the most pending.
    if p_sort = 'pending' then
        v_page := array(
            select candidate.id
            from (
                select backlog.id, backlog.name, backlog.pending, queue.id as queue_id
                from unnest(v_queues) as queue (id),
                     queen.partitions_pending_v1(queue.id, p_search, c_first) as backlog
                union all
                select catalog.id, queen.partition_label_v1(catalog.name),
                       0 as pending,
                       catalog.queue_id
                from unnest(v_page) as matching (id), queen.log_catalog_v1(matching.id) as catalog
            ) as candidate
            group by candidate.id, candidate.name, candidate.queue_id
            order by max(candidate.pending) desc, candidate.name, candidate.queue_id
            limit c_first
        );
    end if;

    -- 3. Cut out the page, and render each partition with its figures.
    v_page := array(select unnest(v_page) limit p_limit offset p_offset);
    return (
        select queen.json_extend_v1(
            json_build_object(
                'partitions', coalesce(
                    json_agg(
                        queen.json_extend_v1(
                            json_build_object(
                                'id', stored.id,
                                'name', figures.partition,
                                'partition', figures.partition,
                                'queue', queen.name_plain_v1(queues.name),
                                'pending', figures.pending,
                                'processing', figures.processing,
                                'lagSeconds',
                                    queen.seconds_since_v1(
                                        queen.lag_since_v1(
                                            queues, figures.oldest, figures.pending)),
                                'lastOffset', stored.last_offset,
                                'logStart', stored.log_start,
                                'lastWriteAt',
                                    queen.time_text_v1(
                                        nullif(stored.last_write_at, '-infinity'))::json),
                            case
                                when p_count
                                    then json_build_object(
                                        'messages', json_build_object(
                                            'total', figures.total,
                                            'pending', figures.pending,
                                            'processing', figures.processing,
                                            'deadLetter', figures.dead),
                                        'oldestSeconds', queen.seconds_since_v1(figures.oldest))
                            end)
                        order by page.place),
                    '[]')),
            case
                when p_count
                    then json_build_object(
                        'total', case
                            when p_search = ''
                                then (
                                    select coalesce(sum(queue_load.partitions), 0)
                                    from queen.queue_load_v1(v_queues) as queue_load
                                )
                            else v_matches
                        end)
            end)::text
        from unnest(v_page) with ordinality as page (id, place)
        cross join lateral queen.log_partition_v1(page.id) as stored
        join queen.queues on queues.id = stored.queue_id
        cross join lateral queen.partition_shown_load_v1(
            page.id, queues, p_has_dead => p_count) as figures
    );
end
$$;
