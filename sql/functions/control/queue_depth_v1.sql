-- queue_depth_v1: how much waits in a queue.
--
-- Parameters: p_queue
--             p_group            whose cursor counts; '' = the lowest over all groups
--             p_limit, p_offset  of its partitions, by name; the sums are over all
-- Returns:    the answer of GET /api/v1/resources/queues/:queue/depth (contract 2, section 1), as text;
--             NULL = no such queue
-- Tables:     queues, consumer_groups_metadata, log_groups, those of queue_idle_v1, partition_load_v2, job_held_v1, jobs_delayed_v1
--             and group_losses_json_v1 (read)
-- Locks:      none
create or replace function queen.queue_depth_v1(p_queue text, p_group text, p_limit int, p_offset int)
returns text
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select queen.json_extend_v1(queen.json_extend_v1(queen.json_extend_v1(json_build_object(
        'queue', queen.name_plain_v1(q.name), 'group', nullif(p_group, ''), 'pending', s.pending, 'processing', s.processing,
        'ready', s.ready, 'partitionsPending', s.partitions_pending, 'partitionsReady', s.partitions_ready,
        'conflation', c.conflates,
        'effectivePending', case when c.conflates then s.partitions_pending else s.pending end,
        'effectiveReady', case when c.conflates then s.partitions_ready else s.ready end,
        'partitions', (select coalesce(json_agg(json_build_object(
                                  'partition', queen.partition_label_v1(k.name), 'pending', coalesce(p.pending, 0), 'processing', coalesce(p.processing, 0),
                                  'ready', greatest(p.ready - coalesce((d.jobs ->> k.id::text)::bigint, 0), 0)) order by queen.partition_label_v1(k.name)), '[]')
                       from queen.log_catalog_page_v1(shown.id, '', p_limit, p_offset) as k
                       cross join lateral (select case when q.id = shown.id then k.id
                                                       else (select x.id from queen.log_catalog_named_v1(q.id, k.name) as x) end offset 0) as stored (id)
                       left join lateral queen.partition_shown_load_v1(stored.id, q, nullif(p_group, '')) as p on true)),
        case when s.retrying > 0 then json_build_object('waitingRetries', s.retrying) end),
        queen.job_held_json_v1(shown.name)),
        queen.json_join_v1(served.marks, queen.group_losses_json_v1(q.id, p_group)))::text
    from queen.queues shown
    cross join lateral queen.served_groups_v1(shown, p_group) as served
    join queen.queues q on q.id = served.serving_id
    left join queen.consumer_groups_metadata m on m.queue_id = q.id and m.consumer_group = p_group
    cross join lateral (select queen.group_conflates_v1(m) as conflates) as c
    cross join lateral ( -- by partition, the jobs that delayedProcessing holds for the group, or for the one that has the most
        select jsonb_object_agg(h.partition_id, h.jobs) as jobs, coalesce(sum(h.jobs), 0) as total,
               count(*) filter (where h.jobs > 0 and h.jobs >= (select l.ready from queen.partition_load_v2(h.partition_id, nullif(p_group, '')) as l)) as partitions
        from (select x.partition_id, max(x.jobs) as jobs
              from (select) as one
              left join queen.log_groups g on g.queue_id = q.id and p_group in ('', g.consumer_group)
                  and (p_group <> '' or g.sought_at is not null or not queen.group_is_absent_v1(q.id, g.consumer_group))
              cross join lateral queen.jobs_delayed_v1(jsonb_populate_record(g, jsonb_build_object('queue_id', q.id, 'id', coalesce(g.id, 0))),
                                                       statement_timestamp()) as x
              where q.delayed_processing > 0 and queen.spread_in_effect_v1(q.spread, q.lease_scope) < 0
              group by x.partition_id) as h) as d
    cross join lateral (
        select sum(t.pending) as pending, sum(t.processing) as processing, greatest(sum(t.ready) - d.total, 0) as ready, sum(t.retrying) as retrying,
               sum(t.partitions_pending) as partitions_pending, greatest(sum(t.partitions_ready) - d.partitions, 0) as partitions_ready
        from (select i.pending, 0 as processing, i.pending as ready, 0 as retrying, i.partitions_pending, i.partitions_pending as partitions_ready
              from queen.queue_idle_v1(q.id, nullif(p_group, '')) as i
              union all
              select l.pending, l.processing, l.ready, l.retrying, least(l.pending, 1), least(l.ready, 1)
              from queen.log_active_v1(q.id) as a, queen.partition_load_v2(a.id, nullif(p_group, '')) as l
              union all
              select f.pending, f.processing, f.ready, f.retrying, f.partitions_pending, f.partitions_ready
              from queen.queue_filter_load_v1(q.id) as f
              where q.filtered_groups is not null and p_group = '') as t) as s
    where shown.name = p_queue;
$$;
