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
        select q.id
        from queen.queues q
        where (p_queue = '' or q.name = p_queue) and queen.scope_has_v1(q.name)
        order by q.name
    );
    c_first constant bigint := p_limit::bigint + p_offset;
    v_page uuid[];
    v_matches bigint;
begin
    select array_agg(k.id) filter (where k.place <= c_first), count(*)
    into v_page, v_matches
    from unnest(v_queues) as q (id)
    cross join lateral (
        select x.id, row_number() over (order by x.name rows unbounded preceding) as place
        from queen.log_catalog x
        where x.queue_id = q.id
          and queen.listing_finds_v1(queen.partition_label_v1(x.name), p_search)
        order by x.name
        limit case when p_search = '' or not p_count then c_first end
    ) as k;
    if p_sort = 'pending' then
        v_page := array(
            select t.id
            from (
                select l.id, l.name, l.pending, q.id as queue_id
                from unnest(v_queues) as q (id),
                     queen.partitions_pending_v1(q.id, p_search, c_first) as l
                union all
                select k.id, queen.partition_label_v1(k.name), 0, k.queue_id
                from unnest(v_page) as u (id), queen.log_catalog_v1(u.id) as k
            ) as t
            group by t.id, t.name, t.queue_id
            order by max(t.pending) desc, t.name, t.queue_id
            limit c_first
        );
    end if;
    v_page := array(select unnest(v_page) limit p_limit offset p_offset);
    return (
        select queen.json_extend_v1(
            json_build_object(
                'partitions', coalesce(
                    json_agg(
                        queen.json_extend_v1(
                            json_build_object(
                                'id', p.id,
                                'name', l.partition,
                                'partition', l.partition,
                                'queue', queen.name_plain_v1(q.name),
                                'pending', l.pending,
                                'processing', l.processing,
                                'lagSeconds', queen.seconds_since_v1(l.oldest),
                                'lastOffset', p.last_offset,
                                'logStart', p.log_start,
                                'lastWriteAt',
                                    queen.time_text_v1(nullif(p.last_write_at, '-infinity'))::json),
                            case
                                when p_count
                                    then json_build_object(
                                        'messages', json_build_object(
                                            'total', l.total,
                                            'pending', l.pending,
                                            'processing', l.processing,
                                            'deadLetter', l.dead),
                                        'oldestSeconds', queen.seconds_since_v1(l.oldest))
                            end)
                        order by g.place),
                    '[]')),
            case
                when p_count
                    then json_build_object(
                        'total', case
                            when p_search = ''
                                then (
                                    select coalesce(sum(l.partitions), 0)
                                    from queen.queue_load_v1(v_queues) as l
                                )
                            else v_matches
                        end)
            end)::text
        from unnest(v_page) with ordinality as g (id, place)
        cross join lateral queen.log_partition_v1(g.id) as p
        cross join lateral queen.partition_load_v2(g.id, null, p_count) as l
        join queen.queues q on q.id = p.queue_id
    );
end
$$;
