-- partitions_list_v2: the partitions of one queue or of all.
--
-- Parameters: p_queue   '' = all queues
--             p_search  in the partition's name; see listing_finds_v1
--             p_sort    'pending' = largest backlog first; otherwise by queue and name
--             p_limit, p_offset
--             p_count   adds the total, and each partition's message counts and oldest pending message
-- Returns:    the answer of GET /api/v1/resources/partitions, as text
-- Tables:     queues, log_catalog, those of partitions_by_backlog_v1 (read)
-- Locks:      none
create or replace function queen.partitions_list_v2(p_queue text, p_search text, p_sort text,
                                                    p_limit int, p_offset int, p_count boolean)
returns text
language plpgsql stable
set plan_cache_mode = force_custom_plan
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $$
declare
    v_queues constant uuid[] := array(
        select q.id from queen.queues q where (p_queue = '' or q.name = p_queue) and queen.scope_has_v1(q.name)
        order by q.name);
    c_first constant bigint := p_limit::bigint + p_offset;
    v_page uuid[];
begin
    if p_sort = 'pending' then
        v_page := array(
            select l.id from unnest(v_queues) as q (id), queen.partitions_by_backlog_v1(q.id, p_search, c_first) as l
            order by l.pending desc, l.name, q.id
            limit p_limit offset p_offset);
    else
        v_page := array(
            select p.id from unnest(v_queues) as q (id)
            cross join lateral (select k.id from queen.log_catalog k
                                where k.queue_id = q.id and queen.listing_finds_v1(k.name, p_search)
                                order by k.name limit c_first) as p
            limit p_limit offset p_offset);
    end if;
    return (
        select queen.json_extend_v1(json_build_object('partitions', coalesce(json_agg(queen.json_extend_v1(
            json_build_object(
                'id', p.id, 'name', p.name, 'queue', queen.name_plain_v1(q.name), 'lastOffset', p.last_offset,
                'logStart', p.log_start, 'lastWriteAt', queen.time_text_v1(nullif(p.last_write_at, '-infinity'))::json),
            (select json_build_object(
                 'messages', json_build_object('total', l.total, 'pending', l.pending, 'processing', l.processing,
                                               'deadLetter', l.dead),
                 'oldestSeconds', queen.seconds_since_v1(l.oldest))
             from queen.partition_load_v2(p.id) as l
             where p_count)) order by g.place), '[]')),
            case when p_count then json_build_object('total', case
                when p_search = '' then (select coalesce(sum(l.partitions), 0) from queen.queue_load_v1(v_queues) as l)
                else (select count(*) from queen.log_catalog x
                      where x.queue_id = any (v_queues) and queen.listing_finds_v1(x.name, p_search)) end) end)::text
        from unnest(v_page) with ordinality as g (id, place)
        cross join lateral queen.log_partition_v1(g.id) as p
        join queen.queues q on q.id = p.queue_id);
end
$$;
