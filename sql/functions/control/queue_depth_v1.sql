-- queue_depth_v1: how much waits in a queue.
--
-- Parameters: p_queue
--             p_group            whose cursor counts; '' = the lowest over all groups
--             p_limit, p_offset  of its partitions, by name; the sums are over all
-- Returns:    the answer of GET /api/v1/resources/queues/:queue/depth (contract 2, section 1), as text;
--             NULL = no such queue
-- Tables:     queues, consumer_groups_metadata, those of queue_idle_v1 and partition_load_v2 (read)
-- Locks:      none
create or replace function queen.queue_depth_v1(p_queue text, p_group text, p_limit int, p_offset int)
returns text
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select queen.json_extend_v1(json_build_object(
        'queue', queen.name_plain_v1(q.name), 'group', nullif(p_group, ''), 'pending', s.pending, 'processing', s.processing,
        'ready', s.ready, 'partitionsPending', s.partitions_pending, 'partitionsReady', s.partitions_ready,
        'conflation', c.conflates,
        'effectivePending', case when c.conflates then s.partitions_pending else s.pending end,
        'effectiveReady', case when c.conflates then s.partitions_ready else s.ready end,
        'partitions', (select coalesce(json_agg(json_build_object(
                                  'partition', p.partition, 'pending', p.pending, 'processing', p.processing,
                                  'ready', p.ready) order by p.partition), '[]')
                       from queen.log_catalog_page_v1(q.id, '', p_limit, p_offset) as k,
                            queen.partition_load_v2(k.id, nullif(p_group, '')) as p)),
        case when s.retrying > 0 then json_build_object('waitingRetries', s.retrying) end)::text
    from queen.queues q
    left join queen.consumer_groups_metadata m on m.queue_id = q.id and m.consumer_group = p_group
    cross join lateral (select queen.group_conflates_v1(m) as conflates) as c
    cross join lateral (
        select sum(t.pending) as pending, sum(t.processing) as processing, sum(t.ready) as ready, sum(t.retrying) as retrying,
               sum(t.partitions_pending) as partitions_pending, sum(t.partitions_ready) as partitions_ready
        from (select i.pending, 0 as processing, i.pending as ready, 0 as retrying, i.partitions_pending, i.partitions_pending as partitions_ready
              from queen.queue_idle_v1(q.id, nullif(p_group, '')) as i
              union all
              select l.pending, l.processing, l.ready, l.retrying, least(l.pending, 1), least(l.ready, 1)
              from queen.log_active_v1(q.id) as a, queen.partition_load_v2(a.id, nullif(p_group, '')) as l) as t) as s
    where q.name = p_queue;
$$;
