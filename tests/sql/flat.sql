-- Every route costs about the same beside 600 idle partitions as beside 3,000 (6,000 in make soak), with or without statistics.
-- Cost is the rows and index entries that are read, and the buffers. Each statement commits.
\ir helpers.psql
select no_plan();
select pg_temp.hurry();

create function pg_temp.counters(out rows numeric, out buffers numeric) language sql as $$
    select sum(pg_stat_get_xact_tuples_returned(oid)), sum(pg_stat_get_xact_blocks_fetched(oid))
    from pg_class where relnamespace = 'queen'::regnamespace $$;
create temp table costs (stage text, route text, rows numeric, buffers numeric);
-- Runs the route twice, since the first run also marks dead index entries, and takes back what it did.
create function pg_temp.measure(p_stage text, p_route text, p_sql text) returns void language plpgsql as $$
declare v_before record; v_after record; v_answer text;
begin
    for i in 1 .. 2 loop
        begin
            v_before := pg_temp.counters();
            execute p_sql into v_answer;
            v_after := pg_temp.counters();
            assert v_answer is not null, p_route || ' answers nothing';
            raise sqlstate 'QTEST';
        exception when sqlstate 'QTEST' then null;
        end;
    end loop;
    insert into costs values (p_stage, p_route, v_after.rows - v_before.rows, v_after.buffers - v_before.buffers);
end $$;

select pg_temp.configure('n.q', '{"maxSize": 100000, "retentionEnabled": true, "retentionSeconds": 9999, "completedRetentionSeconds": 9999}');
select pg_temp.pop('n.q', 'w', p_group => g) from unnest('{g,h,i}'::text[]) as g;
select pg_temp.push('n.q', 'busy' || n, array['x', 'y']) from generate_series(1, 12) as n \g /dev/null
select pg_temp.pop('n.q', 'dead', 1, 1, 'h', 'busy2'), pg_temp.file('n.q', 'dead', 0, p_group => 'h', p_partition => 'busy2');

-- Idle partitions with one consumed message, written in the last hour. Group g then seeks and takes a lease.
create function pg_temp.grow(p_from int, p_to int) returns void language sql as $$
    select from (select array_agg('n.q'::text), array_agg('idle' || n), array_agg(1), array_agg(pg_temp.hash('a')), array_agg('a'::bytea)
                 from generate_series(p_from, p_to) as n) as a (q, p, n, h, b),
                queen.log_push_multi_v1(queen.segments_by_name_v1(a.q, a.p, a.n, a.h), a.b, null, false);
    update queen.log_consumers c set committed = 0, total_consumed = 1 from queen.log_catalog k where k.id = c.partition_id and k.name like 'idle%' and c.committed < 0;
    with aged as (
        update queen.log_partitions set last_write_at = now() - substr(name, 5)::int * interval '0.5 s' - interval '20 s',
                                        last_created_at = now() - substr(name, 5)::int * interval '0.5 s' - interval '20 s'
        where name like 'idle%' returning id, last_created_at)
    update queen.log_segments s set created_at = a.last_created_at from aged a where s.partition_id = a.id;
    select (queen.group_seek_v2('g', 'n.q', 'busy1', false, '1970-01-01Z', p_ids => '', p_offset => null)).cursors, pg_temp.pop('n.q', 'open', 1, 1, 'g', 'busy1', 3600) $$;

create temp table routes (name text, sql text);
insert into routes values
    ('pop of ten partitions', $$select pg_temp.pop('n.q', 'w', 100, 10)$$),
    ('pop by name', $$select pg_temp.pop('n.q', 'w', 100, 1, 'g', 'busy3')$$),
    ('pop by namespace', $$select max(partition) from queen.log_pop_discover_v1('n', '', 'g', 100, 10, 0, 'w', false, 'all', '', p_conflate => null, p_width => null, p_most_bytes => null, p_cut_bytes => null, p_chosen => null, p_retry_width => 1, p_queues => null, p_skipped => null)$$),
    ('pop with a delay', $$select concat(pg_temp.configure('n.q', '{"delayedProcessing": 600}'), pg_temp.pop('n.q', 'w', 100, 10))$$),
    ('autopilot pop', $$select pg_temp.pop('n.q', 'w', 0, 0)$$),
    ('empty pop', $$select pg_temp.pop('n.q', 'w', 100, 100) || pg_temp.pop('n.q', 'w')$$),
    ('ready board', $$select ready from queen.log_pop_ready_v1('{n.q}', '{g}', 2000, '{-infinity}')$$),
    ('first pop in mode new', $$select pg_temp.pop('n.q', 'w', p_group => 'new', p_mode => 'new')$$),
    ('push to a resting partition', $$select pg_temp.push('n.q', 'idle7', '{z}')$$),
    ('push to a new partition', $$select pg_temp.push('n.q', 'new', '{z}')$$),
    ('room under maxSize', $$select queen.queue_room_take_v1('{n.q}', '{1}', '{0}', '{}', '{}')$$),
    ('look at that room', $$select count(*) from queen.queue_room_look_v1('{n.q}', '{1}', '{0}', '{}', '{}')$$),
    ('ack', $$select pg_temp.ack('n.q', 'open', 'x:failed', 'g', 'busy1')$$),
    ('renewal of an unknown lease', $$select nullif(renewed, 0) from queen.log_renew_lease_v2('open', 60, p_partition_ids => null)$$),
    ('step under an unknown lease', $$select nullif(queen.transaction_lock_v1(null, '{}', '{}', '{open}', null), false)$$),
    ('depth', $$select queen.queue_depth_v1('n.q', '', 50, 0)$$),
    ('depth of a group', $$select queen.queue_depth_v1('n.q', 'g', 50, 0)$$),
    ('overview', $$select queen.overview_v1()$$),
    ('lag of a tenant', $$select queen.scope_lag_v1()$$),
    ('activity', $$select queen.overview_activity_v1(5, p_queue => '')$$),
    ('attention', $$select queen.attention_v1(50, 0, p_by_cause => false)$$),
    ('leases', $$select queen.leases_list_v1('n.q', 50, 0)$$),
    ('status', $$select queen.status_v1('', '', '', '', '')$$),
    ('status of queues', $$select queen.status_queues_v1('', '', '', 50, 0)$$),
    ('status of the queue', $$select queen.status_queue_v1('n.q', 50, 0)$$),
    ('worker metrics', $$select queen.analytics_workers_v1('', '', '', '')$$),
    ('queue header', $$select queen.queue_get_v1('n.q', 1, 0)$$),
    ('queues', $$select queen.queues_list_v2('', 'pending', 50, 0, true)$$),
    ('namespaces', $$select queen.queue_labels_v1('namespace', 50, 0)$$),
    ('tenants', $$select messages from queen.tenants_list_v1()$$),
    ('why', $$select max(entry) from queen.why_queue_v1('n.q', '', '', 50, 0, p_metadata => true, p_by_cause => false, p_cause => '')$$),
    ('why by cause', $$select max(entry) from queen.why_queue_v1('n.q', '', '', 3, 0, true, true, p_cause => '')$$),
    ('why for one partition', $$select max(entry) from queen.why_queue_v1('n.q', '', 'busy1', 50, 0, p_metadata => true, p_by_cause => false, p_cause => '')$$),
    ('groups', $$select queen.groups_list_v2('', '', '', 'pending', 50, 0, true)$$),
    ('lagging groups', $$select queen.groups_lagging_v1(0, 50, 0)$$),
    ('one group', $$select queen.group_detail_v1('g', 50, 0)$$),
    ('page of a group', $$select queen.group_progress_v1('g', 'n.q', '', '', 'lag', 50, 0)$$),
    ('one of its partitions', $$select queen.group_progress_v1('g', 'n.q', 'idle7', '', 'lag', 50, 0)$$),
    ('its next page', $$select queen.group_progress_v1('g', 'n.q', '', '', 'time', 50, 50)$$),
    ('its lag over time', $$select queen.group_lag_history_v1('g', 'n.q', 1440)$$),
    ('last pops and acks', $$select queen.group_activity_add_v1('{g,g}', '{n.q,null}', array[null, pg_temp.pid('n.q', 'idle7')], '{0,0}')$$),
    ('partitions by name', $$select queen.partitions_list_v2('n.q', '', '', 50, 50, true)$$),
    ('partitions of all queues', $$select queen.partitions_list_v2('', '', '', 50, 0, false)$$),
    ('partitions by backlog', $$select queen.partitions_list_v2('n.q', '', 'pending', 50, 0, true)$$),
    ('changed partitions', $$select queen.partitions_changed_v1(jsonb_build_array(jsonb_build_object('queue', 'n.q', 'limit', 50, 'since',
                                 (select last_write_at from queen.log_partition_v1(pg_temp.pid('n.q', 'idle20'))))))$$),
    ('all partitions', $$select queen.partitions_changed_v1('[{"queue": "n.q", "limit": 50}]')$$),
    ('messages of a partition', $$select max(status) from queen.messages_list_v1('n.q', 'busy1', '', '', '', null, null, 50, 0, p_to_offset => null)$$),
    ('one message', $$select status from queen.message_detail_v1(pg_temp.pid('n.q', 'idle7'), null, 0)$$),
    ('fetch', $$select count(*) from queen.fetch_v1('{n.q}', '{idle7}', '{0}', '{999}', 999, 9, p_partition_ids => null, p_limits => null, p_lasts => null, p_previous_ts => null)$$),
    ('seek of a partition', $$select (queen.group_seek_v2('h', 'n.q', 'idle7', false, '1970-01-01Z', p_ids => '', p_offset => null)).cursors$$),
    ('its preview', $$select queen.group_seek_preview_v1('h', 'n.q', 'idle7', '1970-01-01Z', p_offset => null)$$),
    ('seek to an offset', $$select (queen.group_seek_v2('h', 'n.q', 'idle7', false, '', '', queen.group_seek_offset_v1('n.q', 'idle7', 0))).cursors$$),
    ('clear of a partition', $$select cleared from queen.queue_clear_v2('n.q', 'busy3', '', 100, p_counts => true)$$),
    ('step of a clear', $$select cleared from queen.queue_clear_v2('n.q', '', '', 100, p_counts => true)$$),
    ('deletion', $$select (queen.queue_delete_v2('n.q', null, null, null, p_force => false)).existed$$),
    ('counted deletion', $$select timers from queen.queue_delete_v2('n.q', 'alice', '::1', 'id', p_force => false)$$),
    ('backlog metrics', $$select queen.metrics_backlog_v1(1000, 1000)$$),
    ('sweep', $$select queen.log_sweep_v1(500, 20)$$),
    ('retention', $$select queen.log_retention_expired_v1(100, 100) + queen.log_retention_completed_v1(100, 100) + queen.log_txns_purge_v1(100, 100)$$);
insert into routes
select 'messages: ' || s, format($$select max(status) from queen.messages_list_v1('', '', '', '', %L, null, null, 50, 0, p_to_offset => null)$$, s)
from unnest('{"",pending,processing,completed,dead_letter}'::text[]) as s;

\o /dev/null
select pg_temp.grow(1, 600);
select pg_temp.upkeep();
select format('select pg_temp.measure(%L, %L, %L)', 'small', name, sql) from routes \gexec
select pg_temp.grow(601, pg_temp.sized(3000, 6000));
select pg_temp.upkeep();
select format('select pg_temp.measure(%L, %L, %L)', 'without statistics', name, sql) from routes \gexec
analyze;
select format('select pg_temp.measure(%L, %L, %L)', 'with statistics', name, sql) from routes \gexec
\o

select ok(large.rows <= 2.5 * small.rows + 20 and large.buffers <= 2.5 * small.buffers + 20,
          format('%s, %s: %s rows and %s buffers, from %s and %s', route, large.stage, large.rows, large.buffers, small.rows, small.buffers))
from costs small join costs large using (route)
where small.stage = 'small' and large.stage <> 'small';
select is((select count(*) from costs), (select 3 * count(*) from routes), 'every route was measured');

select * from finish();
