-- metrics_counts_v1: the samples that count pushed, completed and failed messages.
--
-- Algorithm:  it shows the 1,000 queues and the 1,000 groups whose counters have changed last. A
--             new queue or subscription is shown as 0, so that increase() sees its first messages.
--             Nothing is shown before the first measurement, which also counts older messages of
--             the partitions that were active at the upgrade.
-- Tables:     message_counts, queues, log_groups, stats (read)
-- Locks:      none
create or replace function queen.metrics_counts_v1()
returns table (family text, labels text, value bigint)
language sql stable
as $$
    with shown as materialized (
        (
            select queue.id as queue_id, null as consumer_group, counts.messages, counts.failed,
                   count(*) over () as candidates
            from queen.visible_queues_v1(p_all_tenants => true) as queue
            left join queen.message_counts counts
                on counts.queue_id = queue.id and counts.group_id = 0
            order by coalesce(counts.changed_at, queue.created_at) desc, queue.id
            limit 1000
        )
        union all
        (
            select reader.queue_id, reader.consumer_group, counts.messages, counts.failed,
                   count(*) over ()
            from queen.log_groups reader
            join queen.queues serving on serving.id = reader.queue_id
            left join queen.message_counts counts
                on counts.queue_id = reader.queue_id and counts.group_id = reader.id
            where (reader.cursors_from is not null or counts.group_id is not null)
              and queen.group_is_served_v1(serving, reader.consumer_group)
            order by counts.changed_at desc nulls last, reader.id desc
            limit 1000
        )
    )
    select figure.family,
           '{' || concat_ws(
               ',', queen.prometheus_queue_v1(queue.name),
               queen.prometheus_label_v1('group', shown.consumer_group)) || '}',
           coalesce(figure.value, 0)
    from shown
    join queen.queues queue on queue.id = shown.queue_id
    cross join lateral (
        values ('queen_queue_pushed_messages_total', false, shown.messages),
               ('queen_group_completed_messages_total', true, shown.messages),
               ('queen_group_failed_messages_total', true, shown.failed)
    ) as figure (family, of_group, value)
    where figure.of_group = (shown.consumer_group is not null)
      and exists (select from queen.stats where topic = 'counts')
    union all
    select 'queen_counters_omitted_series', '', sum(kind.omitted)::bigint
    from (
        select max(shown.candidates) - count(*) as omitted
        from shown
        group by shown.consumer_group is null
    ) as kind
    having count(*) > 0 and exists (select from queen.stats where topic = 'counts');
$$;
