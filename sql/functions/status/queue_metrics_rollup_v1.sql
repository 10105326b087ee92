-- queue_metrics_rollup_v1: measures every queue: what was pushed and consumed since the last look, backlog, bytes,
-- lag and dead letters (of the 1,000 queues that have most).
--
-- Parameters: p_min_age_s  nothing is done when the last look is younger
-- Returns:    queues and partitions measured; NULL when another host is at it or has just been
-- Algorithm:  watermarks, all of them; segments and lags by a sample: everything while there are at most
--             c_pages pages of segments and c_cursors rows in the work list, else about that many (a lag costs
--             one or two index probes), so the cost grows with the active partitions only. A queue that was neither
--             written nor consumed gets no row in the series, and what did not change is not written again. What was there before the first look at a
--             queue counts only when the queue is young:
--             made since the last look at any, or in the last five minutes.
-- Tables:     queues, log_segments (sample), log_catalog, those of queue_load_v1, queue_unread_v1, jobs_cancelled_between_v1,
--             replays_open_v1, metrics_backlog_v1 and metrics_jobs_v1 (read),
--             queue_usage, queue_metrics_minute, stats, backlog_minutes, backlog_changes (insert, update), queue_usage, log_failures,
--             queue_fetches, backlog_minutes, backlog_changes, group_losses (delete), those of retry_tallies_renew_v1,
--             group_lag_add_v1, group_history_purge_v1, workers_purge_v1, lease_holders_trim_v1,
--             message_counts_purge_v1, metrics_conflated_v1, histories_rewind_v1 and queue_sizes_trim_v1
-- Locks:      advisory (try), those of queue_sizes_trim_v1
create or replace function queen.queue_metrics_rollup_v1(p_min_age_s int, out queues bigint, out partitions bigint)
language plpgsql
set enable_bitmapscan = off
as $$
#variable_conflict use_column
declare
    c_pages constant numeric := 2000;
    v_now constant timestamptz := clock_timestamp();
    c_minute constant timestamptz := date_trunc('minute', v_now);
    c_history constant interval := '70 minutes'; -- overview_activity_v1 lists an hour at most
    v_last timestamptz; -- read under the lock: another host may just have looked
    c_cursors constant numeric := 100000;
    c_series constant int := 1000;
    v_backlog jsonb;
    v_percent real;
    v_cursors_percent real;
    v_young timestamptz; -- queues made later are new
begin
    if not pg_try_advisory_xact_lock(hashtextextended('queen.queue_metrics', 42)) then
        return;
    end if;
    v_last := (select s.measured_at from queen.stats s where s.topic = 'lag');
    if v_last > clock_timestamp() then -- the clock was set back, so assume the usual interval
        v_last := v_now - interval '1 minute';
        perform queen.histories_rewind_v1(c_minute);
    elsif v_last > v_now - make_interval(secs => p_min_age_s) then
        return;
    end if;
    v_young := least(v_last, v_now - interval '5 minutes');
    v_percent := least(100, 100 * c_pages * 8192 / greatest(pg_relation_size('queen.log_segments'), 1));
    v_cursors_percent := (select least(100, 100 * c_cursors / greatest(t.reltuples, 1)::numeric) from pg_class t
                          where t.oid = 'queen.log_work'::regclass);
    perform queen.retry_tallies_renew_v1();
    perform queen.workers_purge_v1();
    perform queen.lease_holders_trim_v1();

    with served as materialized (
        select x.id as queue_id, s.serving_id from queen.visible_queues_v1(p_all_tenants => true) as x, queen.served_groups_v1(x) as s
    ), load as materialized (
        select * from queen.queue_load_v1(array(select distinct s.queue_id from served s))
    ), lag as materialized (
        select l.queue_id, c.lag, greatest(1000 * extract(epoch from v_now - c.oldest), 0)::bigint as age_ms
        from load l
        join served s on s.queue_id = l.queue_id
        cross join lateral (select x.id from queen.log_active_v1(s.serving_id) as x where 100 * random() < v_cursors_percent) as a
        cross join lateral queen.present_lag_v1(a.id) as c
        where l.pending > 0
    ), summed as (
        select jsonb_build_object(
            'time', jsonb_build_object('avg', coalesce(round(avg(l.age_ms) / 1000), 0),
                'median', coalesce(percentile_disc(0.5) within group (order by l.age_ms) / 1000, 0),
                'min', coalesce(min(l.age_ms) / 1000, 0), 'max', coalesce(max(l.age_ms) / 1000, 0)),
            'offset', jsonb_build_object('avg', coalesce(round(avg(l.lag)), 0),
                'median', coalesce(percentile_disc(0.5) within group (order by l.lag), 0),
                'min', coalesce(min(l.lag), 0), 'max', coalesce(max(l.lag), 0))) as value
        from lag l
    ), kept as (
        insert into queen.stats (topic, value, measured_at) select 'lag', s.value, v_now from summed s
        on conflict (topic) do update set value = excluded.value, measured_at = excluded.measured_at
    ), queue_lag as materialized (
        select l.queue_id, round(avg(l.age_ms))::bigint as avg_ms, max(l.age_ms) as max_ms
        from lag l
        where l.age_ms is not null
        group by 1
    ), queue_lag_kept as (
        insert into queen.stats (topic, value, measured_at)
        select 'queue_lag', coalesce(jsonb_object_agg(l.queue_id, jsonb_build_array(l.avg_ms, l.max_ms)), '{}'), v_now
        from (select * from queue_lag x order by x.max_ms desc, x.queue_id limit 1000) as l
        on conflict (topic) do update set value = excluded.value, measured_at = excluded.measured_at
    ), letters as (
        select l.queue_id, l.dead as letters from load l where l.dead > 0
    ), letters_kept as (
        insert into queen.stats (topic, value, measured_at)
        select 'dead_letters', jsonb_build_object(
                   'total', (select coalesce(sum(l.letters), 0) from letters l),
                   'queues', (select coalesce(jsonb_object_agg(l.queue_id, l.letters), '{}')
                              from (select * from letters x order by x.letters desc, x.queue_id limit 1000) as l)), v_now
        on conflict (topic) do update set value = excluded.value, measured_at = excluded.measured_at
    ), usage as (
        select p.queue_id, round(sum(s.segments) * 100 / v_percent)::bigint as segments,
               round(sum(s.bytes) * 100 / v_percent)::bigint as bytes
        from (select x.partition_id, count(*) as segments, sum(octet_length(x.blob)) as bytes
              from queen.log_segments x tablesample system (v_percent) group by x.partition_id) as s
        cross join lateral queen.log_catalog_v1(s.partition_id) as p
        group by p.queue_id
    ), taken as (
        delete from queen.log_failures returning partition_id, is_replay
    ), failures as (
        select s.queue_id, count(*) filter (where not t.is_replay) as failed, count(*) filter (where t.is_replay) as replays
        from taken t, queen.log_catalog_v1(t.partition_id) as p join served s on s.serving_id = p.queue_id group by s.queue_id
    ), replays as (
        select s.queue_id, sum(r.replays)::bigint as replays
        from queen.replays_open_v1() as r join served s on s.serving_id = r.queue_id group by s.queue_id
    ), look as materialized (
        select q.id, coalesce(l.partitions, 0) as partitions, coalesce(l.pushed, 0) as pushed,
               coalesce(l.consumed, 0) as consumed, coalesce(l.pending, 0) as pending, coalesce(l.processing, 0) as processing,
               coalesce(o.pending, 0) as old_pending, coalesce(o.processing, 0) as old_processing,
               coalesce(u.segments, 0) as segments, coalesce(u.bytes, 0) as bytes, g.avg_ms, g.max_ms, coalesce(f.failed, 0) as failed,
               coalesce(r.replays, 0) as replays, coalesce(o.replays, 0) + coalesce(f.replays, 0) - coalesce(r.replays, 0) as replays_ended,
               extract(epoch from v_now - case when o.queue_id is null then q.created_at else v_last end) as seconds,
               o.queue_id is null or (o.segments, o.bytes, o.pushed, o.consumed, o.replays)
                   is distinct from (coalesce(u.segments, 0), coalesce(u.bytes, 0), coalesce(l.pushed, 0), coalesce(l.consumed, 0),
                                     coalesce(r.replays, 0)) as changed,
               coalesce(o.pushed, case when q.created_at > v_young then 0 else l.pushed end) as old_pushed,
               coalesce(o.consumed, case when q.created_at > v_young then 0 else l.consumed end) as old_consumed
        from queen.queues q
        left join load l on l.queue_id = q.id
        left join usage u on u.queue_id = q.id
        left join queen.queue_usage o on o.queue_id = q.id
        left join queue_lag g on g.queue_id = q.id
        left join failures f on f.queue_id = q.id
        left join replays r on r.queue_id = q.id
    ), series as (
        insert into queen.queue_metrics_minute as m (minute, queue_id, seconds, pushed, consumed, pending, partitions,
                                                     lag_avg_ms, lag_max_ms, failed, replays, cancelled)
        select date_trunc('minute', v_now - make_interval(secs => k.seconds::double precision / 2)), k.id,
               greatest(k.seconds, 0.001), greatest(k.pushed - k.old_pushed, 0), greatest(k.consumed - k.old_consumed, 0),
               k.pending, k.partitions, k.avg_ms, k.max_ms, k.failed, k.replays_ended,
               queen.jobs_cancelled_between_v1(k.id, coalesce(v_last, '-infinity'), v_now)
        from look k
        where k.pushed > k.old_pushed or k.consumed > k.old_consumed or k.failed > 0 or k.replays_ended > 0
        on conflict (minute, queue_id) do update
        set seconds = m.seconds + excluded.seconds, pushed = m.pushed + excluded.pushed,
            consumed = m.consumed + excluded.consumed, failed = m.failed + excluded.failed, pending = excluded.pending,
            cancelled = m.cancelled + excluded.cancelled, partitions = excluded.partitions, lag_avg_ms = excluded.lag_avg_ms,
            replays = m.replays + excluded.replays, lag_max_ms = greatest(m.lag_max_ms, excluded.lag_max_ms)
    ), history as (
        insert into queen.backlog_changes as c (queue_id, minute, pending, processing)
        select k.id, c_minute, k.pending - k.old_pending, k.processing - k.old_processing from look k
        where (k.pending, k.processing) <> (k.old_pending, k.old_processing)
        on conflict (queue_id, minute) do update
        set pending = c.pending + excluded.pending, processing = c.processing + excluded.processing
    ), used as (
        insert into queen.queue_usage as u (queue_id, segments, bytes, pushed, consumed, pending, processing, replays, measured_at)
        select k.id, k.segments, k.bytes, k.pushed, k.consumed, k.pending, k.processing, k.replays, v_now from look k
        where k.changed or (k.pending, k.processing) <> (k.old_pending, k.old_processing)
        on conflict (queue_id) do update
        set segments = excluded.segments, bytes = excluded.bytes, pushed = excluded.pushed,
            consumed = excluded.consumed, pending = excluded.pending, processing = excluded.processing,
            replays = excluded.replays, measured_at = excluded.measured_at
    )
    select (select count(distinct s.queue_id) from served s), coalesce(sum(k.partitions), 0)::bigint into queues, partitions from look k;

    v_backlog := queen.metrics_backlog_v1(c_series, c_cursors::int);
    perform queen.group_lag_add_v1(v_backlog -> 'series', c_series);
    insert into queen.stats (topic, value, measured_at)
    values ('backlog', v_backlog, v_now), ('jobs', queen.metrics_jobs_v1(1000), v_now),
           ('conflated', queen.metrics_conflated_v1(v_last, c_series), v_now),
           ('bytes', (select coalesce(jsonb_object_agg(largest.id, largest.bytes), '{}')
                      from (select q.id, r.bytes from queen.visible_queues_v1(p_all_tenants => true) as q, queen.queue_retained_v1(q) as r
                            where r.bytes > 0 order by r.bytes desc, q.id limit c_series) as largest), v_now),
           ('no_consumer', (select coalesce(jsonb_object_agg(n.id, queen.seconds_since_v1(n.ready_at)), '{}')
                            from (select q.id, u.ready_at from queen.visible_queues_v1(p_all_tenants => true) as q, queen.queue_unread_v1(q) as u
                                  where u.ready_at <= clock_timestamp() order by u.ready_at, q.id limit 1000) as n), v_now)
    on conflict (topic) do update set value = excluded.value, measured_at = excluded.measured_at;

    insert into queen.backlog_minutes (minute) values (c_minute) on conflict do nothing;
    delete from queen.backlog_minutes m where m.minute < c_minute - c_history;
    delete from queen.backlog_changes c where c.minute < c_minute - c_history;
    delete from queen.queue_usage u where not exists (select 1 from queen.queues q where q.id = u.queue_id);
    perform queen.group_losses_purge_v1();
    perform queen.message_counts_purge_v1();
    perform queen.group_history_purge_v1(v_last);
    delete from queen.queue_fetches f where not exists (select 1 from queen.queues q where q.id = f.queue_id);
    perform queen.queue_sizes_trim_v1();
end
$$;
