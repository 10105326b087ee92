-- retentionKeepLast: what each rule spares, when a spared partition is visited again, and the reports.
begin;
create extension if not exists pgtap;
select no_plan();
\ir ../helpers.psql
select pg_temp.hurry();

-- Steps end by their bounds here, not by the clock.
create or replace function queen.upkeep_until_v1(p_started timestamptz, p_found timestamptz) returns timestamptz language sql as $$ select 'infinity'::timestamptz $$;

-- A round of the keeper, with the calls of 1.0.0: each rule goes on until a step has done nothing.
create function pg_temp.retain() returns void language plpgsql as $$
begin
    for step in 1 .. 100 loop
        exit when queen.log_retention_expired_v1(100, 1000) = 0;
        assert step < 100, 'the age limits find no end';
    end loop;
    for step in 1 .. 100 loop
        exit when queen.log_retention_completed_v1(1000, 1000) = 0;
        assert step < 100, 'completedRetentionSeconds finds no end';
    end loop;
end $$;
-- The segments a | b,c | d | e, an hour old.
create function pg_temp.fill(p_queue text, p_options jsonb, p_partition text default 'p') returns void language sql as $$
    select pg_temp.configure(p_queue, p_options);
    select pg_temp.push(p_queue, p_partition, ids::text[]) from unnest(array['{a}', '{b,c}', '{d}', '{e}']) as ids;
    select pg_temp.age(p_queue, p_partition, '1 hour') $$;
-- The stored messages after a round.
create function pg_temp.kept(p_queue text, p_partition text default 'p') returns text language sql as $$
    select pg_temp.retain();
    select string_agg(convert_from(blob, 'UTF8'), ',' order by base_offset) from queen.log_segments where partition_id = pg_temp.pid(p_queue, p_partition) $$;
create function pg_temp.is_spared(p_queue text) returns boolean language sql as $$
    select exists (select from queen.log_spared where partition_id = pg_temp.pid(p_queue)) $$;
create function pg_temp.why(p_queue text, p_field text) returns text language sql as $$
    select string_agg(g ->> p_field, ' ' order by g ->> 'name')
    from (select entry from queen.why_queue_v1(p_queue, '', '', 10, 0, p_metadata => true, p_by_cause => false, p_cause => '') limit 1) as summary, json_array_elements(entry::json -> 'groups') as g $$;

\o /dev/null
select pg_temp.fill('age', '{"retentionEnabled": true, "retentionSeconds": 60, "retentionKeepLast": 2}');
select pg_temp.fill('wait', '{"maxWaitTimeSeconds": 60, "retentionKeepLast": 3}');
select pg_temp.fill('done', '{"retentionEnabled": true, "completedRetentionSeconds": 60, "retentionKeepLast": 2}');
select pg_temp.fill('young', '{"maxWaitTimeSeconds": 9999, "retentionKeepLast": 1}');
select pg_temp.fill('jobs', '{"profile": "jobs", "maxWaitTimeSeconds": 60, "retentionKeepLast": 1}', queen.job_partition_name_v1());
select pg_temp.pop('age', 'w', 1, p_auto => true), pg_temp.pop('done', 'w', p_auto => true);
\o

-- The rules
select is(pg_temp.kept('age'), 'd,e', 'retentionSeconds spares the newest messages');
select is(pg_temp.kept('wait'), 'b,c,d,e', 'so does maxWaitTimeSeconds, and a segment on the boundary waits for the keeper');
select is(pg_temp.kept('done'), 'd,e', 'so does completedRetentionSeconds');
select is(pg_temp.kept('young'), 'a,b,c,d,e', 'the option itself deletes nothing');
select is(pg_temp.kept('jobs', queen.job_partition_name_v1()), 'e', 'the jobs of a queue count as one partition');
select matches(pg_temp.pop('jobs', 'w'), ':e$', 'and a spared job runs');
select is(pg_temp.why('age', 'expiredUnread') || ' ' || pg_temp.why('age', 'pending'), '2 2', 'only deleted messages count as expired; spared ones are pending');
select is(pg_temp.rows($$select sum(messages) from queen.retention_history h join queen.queues q on q.id = h.queue_id where q.name = 'age'$$), '(3)', 'the history agrees');
select is(queen.log_partitions_cleanup_v1(999, -1), 0::bigint, 'the cleanup leaves their partitions');

-- Changes
select is(array[pg_temp.is_spared('age'), pg_temp.is_spared('done'), pg_temp.is_spared('young')], '{t,t,f}', 'only a partition that is due leaves the list');
select pg_temp.upkeep() \g /dev/null
select pg_temp.configure('wait', '{"dedupWindowSeconds": 0}'), queen.log_txns_purge_v1(100, 1000) \g /dev/null
select is(pg_temp.rows($$select oldest_live_at, oldest_txn_at from queen.log_catalog_v1(pg_temp.pid('wait'))$$), '(,)', 'the purge of its hashes does not bring it back');
select pg_temp.push('age', 'p', '{f}'), pg_temp.push('done', 'p', '{f}') \g /dev/null
select is(pg_temp.kept('age') || ' ' || pg_temp.kept('done'), 'e,f e,f', 'a push frees the oldest message');
select pg_temp.push('age', 'p', '{g}') \g /dev/null
select is(pg_temp.kept('age'), 'f,g', 'also a push to a partition that is not dormant');
select pg_temp.configure('done', '{"retentionKeepLast": 4}'), pg_temp.push('done', 'p', '{g}') \g /dev/null
select is(pg_temp.kept('done'), 'e,f,g', 'a higher number applies at once');
select pg_temp.push('done', 'p', '{h}') \g /dev/null
select ok(pg_temp.is_spared('done'), 'a push that frees nothing causes no visit');
select pg_temp.configure('done', '{"retentionKeepLast": 3}') \g /dev/null
select is(pg_temp.kept('done'), 'f,g,h', 'a lower number counts that push too');
select pg_temp.configure('wait', '{"retentionKeepLast": 1}') \g /dev/null
select is(pg_temp.kept('wait'), 'e', 'a lower number frees the older messages');
savepoint spared;
select pg_temp.configure('wait', '{"retentionKeepLast": null}') \g /dev/null
select pg_temp.kept('wait') is null as all_freed \gset
rollback to spared;
select ok(:'all_freed', 'a removed one frees all');
select queen.queue_clear_v2('wait', '', '', null, p_counts => true) \g /dev/null
select is(concat(pg_temp.kept('wait'), pg_temp.is_spared('wait')), 'f', 'a clear removes spared messages');
select pg_temp.push('wait', 'p', '{x}'), pg_temp.push('wait', 'p', '{y}'), pg_temp.age('wait', 'p', '1 hour') \g /dev/null
select is(pg_temp.kept('wait'), 'y', 'and retention finds the next ones');
select pg_temp.pid('wait') as deleted \gset
delete from queen.queues where name = 'wait';
select pg_temp.retain(), queen.log_deleted_purge_v1(1000, 1000) from generate_series(1, 3) \g /dev/null
select is_empty(format('select from queen.log_spared where partition_id = %1$L union all select from queen.log_segments where partition_id = %1$L', :'deleted'),
                'nothing is left of a deleted queue');

-- The upgrade marks every spared partition as having a surplus.
\o /dev/null
select pg_temp.fill('exact', '{"maxWaitTimeSeconds": 60, "retentionKeepLast": 2}');
select pg_temp.fill('mixed', '{"maxWaitTimeSeconds": 60, "retentionKeepLast": 3}');
select pg_temp.retain();
update queen.log_spared set has_surplus = partition_id in (pg_temp.pid('exact'), pg_temp.pid('mixed'));
select queen.log_surplus_cut_v1(
    array_agg(source_id), array_agg(partition_id), array_agg(before), array_agg(digest),
    array_agg(case when blob is not null then 'b'::bytea end), array_agg(case when blob is not null then 'c'::bytea end))
from queen.log_surplus_segments_v1();
\o
select is(pg_temp.kept('exact') || ' ' || pg_temp.kept('mixed'), 'd,e c,d,e', 'a marked partition loses only its surplus');
select is(array[pg_temp.is_spared('exact'), pg_temp.is_spared('mixed'), exists (select from queen.log_spared where has_surplus)], '{t,t,f}',
          'and is then spared without the mark');

-- Reports
\o /dev/null
select pg_temp.fill('held', '{"retentionEnabled": true, "completedRetentionSeconds": 60, "retentionKeepLast": 3}');
select pg_temp.pop('held', 'w', 1, p_group => 'far'), pg_temp.pop('held', 'v', 2, p_group => 'near', p_auto => true);
select pg_temp.fill('open', '{"profile": "jobs", "completedRetentionSeconds": 60, "retentionKeepLast": 4}', queen.job_partition_name_v1());
select pg_temp.pop('open', 'w', 2);
\o
select is(pg_temp.why('held', 'holdsRetention'), 'true false', 'a group holds up retention only with a message that is not spared');
select is(pg_temp.why('open', 'holdsRetention'), 'true', 'a running job does so too');
select pg_temp.configure('open', '{"retentionKeepLast": 5}') \g /dev/null
select is(pg_temp.why('open', 'holdsRetention'), 'false', 'unless it is spared');
\o /dev/null
select pg_temp.fill('rest', '{"maxWaitTimeSeconds": 60, "retentionKeepLast": 2}');
select pg_temp.pop('rest', 'w', p_auto => true), pg_temp.retain(), pg_temp.upkeep();
update queen.consumer_groups_metadata set subscription_mode = 'timestamp', subscription_timestamp = now() - interval '1 minute'
where queue_id = (select id from queen.queues where name = 'rest');
\o
select ok(queen.queue_idle_oldest_v1(id) < now() - interval '59 minutes', 'a spared message can be the oldest of its queue') from queen.queues where name = 'rest';
select is(removal.redelivered, 0::bigint, 'a group that restarts after the spared messages would not get them again')
from queen.queues q, queen.why_removals_v1(q.id, false) as removal where q.name = 'rest';

select * from finish();
rollback;
