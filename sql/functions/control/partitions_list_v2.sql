-- partitions_list_v2: the partitions of one queue or of all.
--
-- Parameters: p_queue   '' = all queues
--             p_search  in the partition's name; see listing_finds_v1
--             p_sort    'pending' = largest backlog first; otherwise by queue and name
--             p_limit, p_offset
--             p_count   adds the total, and each partition's message counts and oldest pending message
-- Returns:    the answer of GET /api/v1/resources/partitions, as text
-- Tables:     queues, log_partitions, log_segments, those of partition_load_v1 (read)
-- Locks:      none
create or replace function queen.partitions_list_v2(p_queue text, p_search text, p_sort text,
                                                    p_limit int, p_offset int, p_count boolean)
returns text
language plpgsql stable
set plan_cache_mode = force_custom_plan
as $$
declare
    v_queues constant uuid[] := array(
        select q.id from queen.queues q where (p_queue = '' or q.name = p_queue) and queen.scope_has_v1(q.name));
    v_page uuid[];
begin
    if p_sort = 'pending' then
        v_page := array(
            select l.partition_id from queen.partition_load_v1(v_queues) as l
            where queen.listing_finds_v1(l.partition, p_search)
            order by l.pending desc, l.partition, l.queue_id
            limit p_limit offset p_offset);
    else
        v_page := array(
            select p.id from queen.queues q
            join queen.log_partitions p on p.queue_id = q.id
            where q.id = any (v_queues) and queen.listing_finds_v1(p.name, p_search)
            order by q.name, p.name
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
                 'oldestSeconds', queen.seconds_since_v1(
                     (select h.created_at from queen.log_head_v1(l.partition_id, l.wanted) as h)))
             from queen.partition_load_v1(array[p.queue_id]) as l
             where p_count and l.partition_id = p.id)) order by g.place), '[]')),
            case when p_count then json_build_object('total', (
                select count(*) from queen.log_partitions x
                where x.queue_id = any (v_queues) and queen.listing_finds_v1(x.name, p_search))) end)::text
        from unnest(v_page) with ordinality as g (id, place)
        join queen.log_partitions p on p.id = g.id
        join queen.queues q on q.id = p.queue_id);
end
$$;
