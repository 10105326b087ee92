-- metrics_prometheus_v1: what the database adds to GET /metrics/prometheus: figures of all hosts and of queues.
--
-- Returns:    families in the text format 0.0.4, by name; one without a figure is left out
-- Algorithm:  reads what the keepers wrote within the last minute, no queue's own rows, so that it may be called
--             every few seconds. Each queue's latest minute within five, of 1,000 queues: five minutes hold at
--             most five rows a queue, so the newest 5,000 rows are enough. Overdue timers, expired keys and
--             the outbox are counted up to 10,000.
--             Only a group that had ready jobs and a worker is checked again, so that its alert is not a minute late.
-- Tables:     stats, queue_metrics_minute, group_losses, log_groups, queues, pg_stat_activity,
--             pg_prepared_xacts, those of metrics_overdue_v1, metrics_readers_v1, metrics_counts_v1, schedules_blocked_v1 and why_no_worker_v1 (read)
-- Locks:      none
create or replace function queen.metrics_prometheus_v1()
returns text
language sql stable
as $$
    with families (family, type, help) as (values
        ('queen_cluster_push_requests_total', 'counter', 'Push requests to all hosts.'),
        ('queen_cluster_pop_requests_total', 'counter', 'Pop requests to all hosts.'),
        ('queen_cluster_ack_requests_total', 'counter', 'Ack requests to all hosts.'),
        ('queen_cluster_transactions_total', 'counter', 'Transactions asked of all hosts.'),
        ('queen_cluster_push_messages_total', 'counter', 'Messages stored by all hosts.'),
        ('queen_cluster_pop_messages_total', 'counter', 'Messages delivered by all hosts.'),
        ('queen_cluster_ack_messages_total', 'counter', 'Acknowledgements answered by all hosts.'),
        ('queen_cluster_ack_total', 'counter', 'Acknowledgements answered by all hosts, by result.'),
        ('queen_cluster_db_errors_total', 'counter', 'Database connections lost and fused commits failed, all hosts.'),
        ('queen_cluster_dlq_total', 'counter', 'Messages dead-lettered by all hosts.'),
        ('queen_queue_push_messages_per_minute', 'gauge', 'Messages stored in the latest minute with work.'),
        ('queen_queue_pop_messages_per_minute', 'gauge', 'Messages consumed in the latest minute with work, over all groups.'),
        ('queen_queue_ack_per_minute', 'gauge', 'Messages consumed in the latest minute with work, over all groups.'),
        ('queen_queue_pop_lag_milliseconds', 'gauge', 'Age of the oldest unconsumed message, over partitions and groups, of the queues that lag most.'),
        ('queen_queue_metrics_age_seconds', 'gauge', 'Time since that minute began.'),
        ('queen_cluster_pending_messages', 'gauge', 'Messages that some group has not acknowledged, in all queues.'),
        ('queen_queue_pending_messages', 'gauge', 'Messages that some group of the queue has not acknowledged.'),
        ('queen_queue_oldest_pending_age_seconds', 'gauge', 'Age of the oldest pending message of the queue, less the time for which the queue holds it back.'),
        ('queen_group_pending_messages', 'gauge', 'Messages that the group has not acknowledged.'),
        ('queen_group_oldest_pending_age_seconds', 'gauge', 'Age of the oldest pending message of the group, less the time for which the queue holds it back.'),
        ('queen_group_expired_messages_total', 'counter', 'Messages that a limit or a forced truncation deleted before the group had finished them.'),
        ('queen_group_last_expiry_age_seconds', 'gauge', 'Time since such a message was last deleted.'),
        ('queen_queue_pushed_messages_total', 'counter', 'Messages stored in the queue, by all hosts.'),
        ('queen_group_completed_messages_total', 'counter', 'Messages that the group has completed, on all hosts.'),
        ('queen_group_failed_messages_total', 'counter', 'Deliveries that the group has acked as failed or dlq, on all hosts.'),
        ('queen_counters_omitted_series', 'gauge', 'Queues and groups without those counters, because they exceed the limit of 1,000 each.'),
        ('queen_reader_judged_messages_total', 'counter', 'Messages of the source that the reading queue has judged by its current condition.'),
        ('queen_reader_matched_messages_total', 'counter', 'Those of the judged messages that met the condition.'),
        ('queen_reader_duplicate_messages_total', 'counter', 'Matches of the source that the reading queue dropped as duplicates.'),
        ('queen_reader_omitted_series', 'gauge', 'Pairs of a reading queue and a source with counts that exceed the limit of 1,000.'),
        ('queen_queue_no_consumer_seconds', 'gauge', 'Present while messages are ready in a queue that has no consumer: how long the oldest has been.'),
        ('queen_queue_conflated_per_minute', 'gauge', 'Messages that conflating pops passed over between the last two measurements, without redeliveries.'),
        ('queen_queue_retained_bytes', 'gauge', 'Compressed bytes of the stored messages, of the 1,000 largest queues. An estimate unless the queue has retentionBytes.'),
        ('queen_queue_paused', 'gauge', 'Present, as 1, while the queue is paused.'),
        ('queen_group_paused', 'gauge', 'Present, as 1, while the group or its queue is paused.'),
        ('queen_backlog_omitted_series', 'gauge', 'Queues and groups with a backlog that exceed the limit of 1,000 each.'),
        ('queen_backlog_measurement_age_seconds', 'gauge', 'Time since the backlog was measured.'),
        ('queen_jobs', 'gauge', 'Jobs of the group, by state. Held jobs are shown if there are any, up to 10,000.'),
        ('queen_jobs_oldest_ready_age_seconds', 'gauge', 'How long the oldest ready job of the group has been ready.'),
        ('queen_jobs_oldest_held_age_seconds', 'gauge', 'How long the oldest held job has waited for its flow.'),
        ('queen_flows_blocked', 'gauge', 'Flow keys in which a failure blocks a held job of the queue, up to 100.'),
        ('queen_jobs_no_worker_seconds', 'gauge', 'Present after a minute: how long nobody has polled for ready jobs.'),
        ('queen_jobs_recent', 'gauge', 'The jobs that the group took last, by outcome. Failed ones are dead or will be retried.'),
        ('queen_jobs_omitted_groups', 'gauge', 'Groups of job queues that exceed the limit of 1,000.'),
        ('queen_database_oldest_transaction_age_seconds', 'gauge', 'Age of the oldest open or prepared transaction in the database.'),
        ('queen_dlq_depth', 'gauge', 'Dead letters, counted once a minute.'),
        ('queen_dlq_depth_by_queue', 'gauge', 'Dead letters of the queues that have most, counted once a minute.'),
        ('queen_outbox_pending_messages', 'gauge', 'Messages pushed from SQL that are not in their queues yet, up to 10,000.'),
        ('queen_outbox_oldest_age_seconds', 'gauge', 'Time since the oldest of them was pushed.'),
        ('queen_timers_due', 'gauge', 'Timers and schedules that are due and not fired yet, up to 10,000.'),
        ('queen_timers_due_capped', 'gauge', 'Whether there may be more.'),
        ('queen_timers_oldest_late_seconds', 'gauge', 'How long the oldest of them has been due.'),
        ('queen_schedule_blocked_seconds', 'gauge', 'Age of the oldest job that waits for a consumer of the group while its schedule skips ticks.'),
        ('queen_kv_expired_not_pruned', 'gauge', 'Expired keys that are not deleted yet, up to 10,000.'),
        ('queen_kv_expired_not_pruned_capped', 'gauge', 'Whether there may be more.'),
        ('queen_kv_expiry_lag_seconds', 'gauge', 'How long ago the oldest of them expired.')
    ), minutes as (
        select queen.prometheus_queue_v1(q.name) as queue, m.minute,
               round(m.pushed * 60 / greatest(m.seconds, 60))::bigint as pushed,
               round(m.consumed * 60 / greatest(m.seconds, 60))::bigint as consumed
        from (select distinct on (n.queue_id) n.*
              from (select * from queen.queue_metrics_minute x where x.minute > now() - interval '5 minutes'
                    order by x.minute desc, x.queue_id desc limit 5000) as n
              order by n.queue_id, n.minute desc) as m
        join queen.queues q on q.id = m.queue_id
        limit 1000
    ), backlog as materialized (
        select case when e.value ->> 1 is null then 'queen_queue_' else 'queen_group_' end as prefix,
               '{' || concat_ws(',', queen.prometheus_queue_v1(q.name), queen.prometheus_label_v1('group', e.value ->> 1)) || '}' as labels,
               (e.value ->> 2)::bigint as pending, (e.value ->> 3)::bigint as age,
               queen.claim_pause_v1(q, e.value ->> 1) is not null as paused
        from queen.stats s
        cross join lateral jsonb_array_elements(s.value -> 'series') as e
        join queen.queues q on q.id = (e.value ->> 0)::uuid
        where s.topic = 'backlog'
    ), jobs as materialized (
        select concat_ws(',', queen.prometheus_queue_v1(q.name), queen.prometheus_label_v1('group', e.value ->> 'group')) as labels, e.value
        from queen.stats s
        cross join lateral jsonb_array_elements(s.value -> 'groups') as e
        join queen.queues q on q.id = (e.value ->> 'queue')::uuid
        where s.topic = 'jobs'
    ), late (what, number, seconds) as (
        select * from queen.metrics_overdue_v1()
    ), samples (family, labels, value) as (
        select v.family, '{scope="cluster"' || v.result || '}', v.value
        from (select queen.json_number_v1(s.value, 'ack_items') as acks, queen.json_number_v1(s.value, 'ack_failed') as failed, s.value as c
              from queen.stats s where s.topic = 'counters') as t
        cross join lateral (values
            ('queen_cluster_push_requests_total', '', queen.json_number_v1(t.c, 'push_requests')),
            ('queen_cluster_pop_requests_total', '', queen.json_number_v1(t.c, 'pop_requests')),
            ('queen_cluster_ack_requests_total', '', queen.json_number_v1(t.c, 'ack_requests')),
            ('queen_cluster_transactions_total', '', queen.json_number_v1(t.c, 'transactions')),
            ('queen_cluster_push_messages_total', '', queen.json_number_v1(t.c, 'push_messages')),
            ('queen_cluster_pop_messages_total', '', queen.json_number_v1(t.c, 'pop_messages')),
            ('queen_cluster_ack_messages_total', '', t.acks),
            ('queen_cluster_ack_total', ',result="success"', t.acks - t.failed),
            ('queen_cluster_ack_total', ',result="failed"', t.failed),
            ('queen_cluster_db_errors_total', '', queen.json_number_v1(t.c, 'database_reconnects') + queen.json_number_v1(t.c, 'flusher_errors')),
            ('queen_cluster_dlq_total', '', queen.json_number_v1(t.c, 'ack_dead_letters'))) as v (family, result, value)
        union all
        select v.family, '{' || m.queue || v.more || '}', v.value
        from minutes m
        cross join lateral (values
            ('queen_queue_push_messages_per_minute', '', m.pushed),
            ('queen_queue_pop_messages_per_minute', '', m.consumed),
            ('queen_queue_ack_per_minute', ',result="success"', m.consumed),
            ('queen_queue_metrics_age_seconds', '', extract(epoch from now() - m.minute)::bigint)) as v (family, more, value)
        union all -- not from the minutes: who is stuck does no work
        select 'queen_queue_pop_lag_milliseconds', '{' || queen.prometheus_queue_v1(q.name) || v.stat || '}',
               (e.value ->> v.place)::bigint
        from queen.stats s
        cross join lateral jsonb_each(s.value) as e
        join queen.queues q on q.id = e.key::uuid
        cross join (values (0, ',stat="avg"'), (1, ',stat="max"')) as v (place, stat)
        where s.topic = 'queue_lag'
        union all
        select v.family, '{' || queen.prometheus_queue_v1(q.name) || '}', e.value::bigint
        from (values ('no_consumer', 'queen_queue_no_consumer_seconds'), ('bytes', 'queen_queue_retained_bytes'),
                     ('conflated', 'queen_queue_conflated_per_minute')) as v (topic, family)
        join queen.stats s on s.topic = v.topic
        cross join lateral jsonb_each_text(s.value) as e
        join queen.queues q on q.id = e.key::uuid
        union all
        select figure.family,
               '{' || queen.prometheus_queue_v1(queue.name) || ','
                   || queen.prometheus_label_v1('group', reader.consumer_group) || '}',
               figure.value
        from (select * from queen.group_losses latest
              where latest.group_id <> 0 and latest.messages > 0
              order by latest.lost_at desc limit 1000) as loss
        join queen.log_groups reader on reader.id = loss.group_id
        join queen.queues queue on queue.id = loss.queue_id
        cross join lateral (values
            ('queen_group_expired_messages_total', loss.messages),
            ('queen_group_last_expiry_age_seconds', queen.seconds_since_v1(loss.lost_at)))
            as figure (family, value)
        union all
        select * from queen.metrics_readers_v1()
        union all
        select * from queen.metrics_counts_v1()
        union all
        select b.prefix || 'pending_messages', b.labels, b.pending from backlog b
        union all
        select b.prefix || 'oldest_pending_age_seconds', b.labels, b.age from backlog b
        union all
        select b.prefix || 'paused', b.labels, 1 from backlog b where b.paused
        union all
        select v.family, v.labels, v.value
        from queen.stats s
        cross join lateral (values
            ('queen_cluster_pending_messages', '{scope="cluster"}', queen.json_number_v1(s.value, 'total')),
            ('queen_backlog_omitted_series', '', queen.json_number_v1(s.value, 'omitted')),
            ('queen_backlog_measurement_age_seconds', '', queen.seconds_since_v1(s.measured_at))) as v (family, labels, value)
        where s.topic = 'backlog'
        union all
        select v.family, '{' || j.labels || ',' || queen.prometheus_label_v1(v.label, e.key) || '}', e.value::bigint
        from jobs j
        cross join (values ('queen_jobs', 'states', 'state'), ('queen_jobs_recent', 'outcomes', 'outcome')) as v (family, member, label)
        cross join lateral jsonb_each_text(j.value -> v.member) as e
        union all
        select 'queen_jobs_oldest_ready_age_seconds', '{' || j.labels || '}', (j.value ->> 'age')::bigint from jobs j
        union all
        select v.family, '{' || queen.prometheus_queue_v1(q.name) || '}', (e.value ->> v.member)::bigint
        from queen.stats s
        cross join lateral jsonb_array_elements(s.value -> 'flows') as e
        join queen.queues q on q.id = (e.value ->> 'queue')::uuid
        cross join (values ('queen_jobs_oldest_held_age_seconds', 'age'),
                           ('queen_flows_blocked', 'blocked')) as v (family, member)
        where s.topic = 'jobs'
        union all
        select 'queen_jobs_no_worker_seconds', '{' || j.labels || '}', w.seconds
        from jobs j
        -- A measured alarm spares the scrape a read of the backlog, until a consumer gives a sign.
        cross join lateral (select coalesce(case
            when j.value ->> 'noWorker' is null then null
            when j.value ->> 'group' is null
                 and exists (select from queen.job_groups_v1((j.value ->> 'queue')::uuid)) then null
            when queen.group_polled_at_v1(queen.job_group_v1((j.value ->> 'queue')::uuid, j.value ->> 'group'),
                                          now() - interval '1 minute', now()) > now() - interval '1 minute' then null
            else (j.value ->> 'noWorker')::bigint end, (
            select queen.seconds_since_v1(n.since)
            from queen.queues q, queen.why_no_worker_v1(q, j.value ->> 'group') as n
            where q.id = (j.value ->> 'queue')::uuid and n.consumer_group is not distinct from j.value ->> 'group'))
            as seconds where (j.value #>> '{states,ready}')::bigint > 0
                          or exists (select from queen.missed_jobs_v2((j.value ->> 'queue')::uuid)) offset 0) as w
        where w.seconds is not null
        union all
        select 'queen_schedule_blocked_seconds',
               '{' || concat_ws(',', queen.prometheus_queue_v1(b.queue), queen.prometheus_label_v1('group', b.consumer_group)) || '}',
               queen.seconds_since_v1(b.since)
        from queen.schedules_blocked_v1(null, false) as b
        union all
        select 'queen_jobs_omitted_groups', '', queen.json_number_v1(s.value, 'omitted')
        from queen.stats s where s.topic = 'jobs' and exists (select from jobs)
        union all
        select 'queen_database_oldest_transaction_age_seconds', '', queen.seconds_since_v1(least(
            (select min(a.xact_start) from pg_stat_activity a
             where a.datname = current_database() and a.backend_type = 'client backend'),
            (select min(x.prepared) from pg_prepared_xacts x where x.database = current_database())))
        union all
        select 'queen_dlq_depth', '{scope="cluster"}', queen.json_number_v1(s.value, 'total')
        from queen.stats s where s.topic = 'dead_letters'
        union all
        select 'queen_dlq_depth_by_queue', '{' || queen.prometheus_queue_v1(q.name) || '}', e.value::bigint
        from queen.stats s
        cross join lateral jsonb_each_text(s.value -> 'queues') as e
        join queen.queues q on q.id = e.key::uuid
        where s.topic = 'dead_letters'
        union all
        select v.family, '', v.value
        from late l
        cross join lateral (values
            ('timers', 'queen_timers_due', l.number), ('timers', 'queen_timers_due_capped', (l.number = 10000)::int),
            ('timers', 'queen_timers_oldest_late_seconds', round(l.seconds)),
            ('outbox', 'queen_outbox_pending_messages', l.number), ('outbox', 'queen_outbox_oldest_age_seconds', l.seconds),
            ('keys', 'queen_kv_expired_not_pruned', l.number), ('keys', 'queen_kv_expired_not_pruned_capped', (l.number = 10000)::int),
            ('keys', 'queen_kv_expiry_lag_seconds', round(l.seconds))) as v (what, family, value)
        where v.what = l.what
    )
    select coalesce(string_agg(t.text, '' order by t.family), '')
    from (select f.family, format(E'# HELP %s %s\n# TYPE %s %s\n', f.family, f.help, f.family, f.type)
                           || string_agg(format(E'%s%s %s\n', s.family, s.labels, s.value), '' order by s.labels) as text
          from families f join samples s on s.family = f.family
          group by f.family, f.type, f.help) as t;
$$;
