-- group_detail_v1: one group: per queue its cursors, by partition name.
--
-- Parameters: p_group
--             p_limit, p_offset  cursors, counted over all queues in order of (queue, partition)
--             p_lease_ids  the caller may ack, so it may see them
-- Returns:    the answer of GET /api/v1/consumer-groups/:group (contract 2, section 2), as text; {} when
--             the group has no cursor. The first page has every queue in which the group is paused or has options.
-- Tables:     queues, log_groups, log_catalog, consumer_groups_metadata, those of shown_cursor_v1,
--             group_consumed_at_v1, group_own_json_v1 and group_losses_json_v1 (read)
-- Locks:      none
create or replace function queen.group_detail_v1(p_group text, p_limit int, p_offset int, p_lease_ids boolean default false)
returns text
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    with served as materialized (
        select q.id as shown_id, queen.name_plain_v1(q.name) as queue, s.*
        from queen.visible_queues_v1() as q, queen.served_groups_v1(q, p_group) as s
        where (s.serving_id in (select g.queue_id from queen.log_groups g where g.consumer_group = p_group)
               or q.paused_groups is not null or q.group_overrides is not null or s.marks is not null)
          and queen.group_is_served_v1(s.serving, p_group)
    ), page as materialized (
        select s.serving_id as queue_id, s.shown_id, s.queue, k.id, k.name
        from served s
        cross join lateral queen.log_group_v1(s.shown_id, s.place) as g
        cross join lateral (
            select x.id, x.name from queen.log_catalog x
            where x.queue_id = g.queue_id
              and (g.cursors_from is not null or (select true from queen.log_cursor_row_v1(x.id, p_group)))
            order by x.name
            limit least(p_limit::bigint + p_offset, case when g.cursors_from is null then -- no more than it has
                (select r.partitions from queen.queue_rest_v1(g.queue_id) as r where r.consumer_group = p_group)
                + (select count(*) from queen.log_active_v1(g.queue_id) as a, queen.log_cursor_row_v1(a.id, p_group)) end)) as k
        order by queue, k.name
        limit p_limit offset p_offset
    ), named as (
        select s.serving_id as queue_id, s.queue, p_group = any ((s.serving).paused_groups) as paused,
               queen.json_join_v1(s.marks, queen.group_own_json_v1(s.serving, p_group)) as own
        from served s
        where p_group = any ((s.serving).paused_groups) or (s.serving).group_overrides ? p_group or s.marks is not null
    )
    select coalesce(json_object_agg(queue, queen.json_extend_v1(queen.json_extend_v1(queen.json_extend_v1(
               case when s.paused then json_build_object('conflation', queen.group_conflates_v1(m), 'paused', true,
                                                         'partitions', coalesce(t.partitions, '[]'))
                    else json_build_object('conflation', queen.group_conflates_v1(m), 'partitions', coalesce(t.partitions, '[]')) end,
               queen.group_losses_json_v1(coalesce(t.queue_id, s.queue_id), p_group)),
               queen.group_reader_json_v1(coalesce(t.queue_id, s.queue_id), p_group)), s.own)
               order by queue), '{}')::text
    from (select p.queue_id, p.queue, json_agg(
                     case when (c.cursor).position_metadata is null then entry
                          else (entry::jsonb || jsonb_build_object('metadata', (c.cursor).position_metadata))::json end
                     order by queen.partition_label_v1(p.name)) as partitions
          from page p
          cross join lateral (select x as queue from queen.queues x where x.id = p.shown_id limit 1) as owner
          cross join lateral queen.served_groups_v1(owner.queue, p_group) as s
          cross join lateral queen.shown_cursor_v1(s.serving, p.id, p_group) as c
          cross join lateral json_build_object(
                     'partition', queen.partition_label_v1(p.name), 'workerId', case when p_lease_ids then (c.cursor).worker_id end,
                     'lastConsumedAt', queen.time_text_v1(queen.group_consumed_at_v1(c.group_id, c.cursor))::json,
                     'totalConsumed', c.consumed, 'offsetLag', c.lag,
                     'timeLagSeconds', queen.seconds_since_v1(queen.lag_since_v1(owner.queue, c.oldest, c.unread, c.ready_at)),
                     'leaseActive', c.running > 0 or queen.lease_is_live_v1(c.cursor, clock_timestamp())) as entry
          group by p.queue_id, p.queue) as t
    full join named s using (queue_id, queue)
    left join queen.consumer_groups_metadata m on m.queue_id = coalesce(t.queue_id, s.queue_id) and m.consumer_group = p_group
    where t.queue_id is not null or p_offset = 0;
$$;
