-- The counters of queues and groups: their cost and their bounds.
begin;
\ir ../helpers.psql
select no_plan();
set local jit = off;

create function pg_temp.shown(p_family text) returns bigint language sql as $$
    select sum(value)::bigint from queen.metrics_counts_v1() where family ~ p_family $$;

select is(
    array(
        select proname::text collate "C"
        from pg_proc
        where pronamespace = 'queen'::regnamespace
          and prosrc ~ 'total_consumed = \w+\.total_consumed|cursor_(acked|released)_v1\('
          and prosrc !~ '\mcompleted = '
        order by 1),
    '{job_cursor_settle_v1,job_nack_open_v1,job_pop_one_v2,log_push_lease_v1,log_unreadable_v2,
      message_dead_letter_v3,set_aside_pass_v1}',
    'whatever moves a cursor counts its completions, but for those that make none');

select pg_temp.push('q', 'p', '{a,b,c}'), pg_temp.pop('q', 'w') \g /dev/null
select pg_temp.ack('q', 'w', 'a:completed b:dlq') from generate_series(1, 2) \g /dev/null
select pg_temp.file('q', 'w', 1) \g /dev/null
select is_empty(
    'select from queen.metrics_counts_v1()',
    'no series starts at 0 before the first measurement, which finds what an upgrade has kept');
select queen.message_counts_measure_v1() \g /dev/null
select is(
    array[pg_temp.shown('pushed'), pg_temp.shown('completed'), pg_temp.shown('failed')], '{3,1,1}',
    'a nack that is repeated before its dead letter is filed counts once');
select is_empty('select from queen.count_changes', 'a measurement takes all changes');

create temp table places as select ctid as place from queen.message_counts;
select queen.message_counts_measure_v1() \g /dev/null
select set_eq(
    'select ctid as place from queen.message_counts', 'table places',
    'unchanged counters are not written');

-- A partition that an older release has put to rest has no record of completions.
savepoint upgraded;
select pg_temp.hurry(), pg_temp.push('old', 'p', '{a,b}'), pg_temp.pop('old', 'w', p_auto => true),
       pg_temp.upkeep() \g /dev/null
update queen.log_consumers set completed = default where partition_id = pg_temp.pid('old');
update queen.log_catalog set completed = default where id = pg_temp.pid('old');
delete from queen.count_changes;
select pg_temp.push('old', 'p', '{c}'), pg_temp.pop('old', 'w', p_auto => true),
       queen.message_counts_measure_v1() \g /dev/null
select array(select value from queen.metrics_counts_v1() where labels ~ 'old' order by family)
    as upgraded \gset
rollback to upgraded;
select is(:'upgraded'::bigint[], '{1,0,1}', 'what it held before the upgrade is not counted');

-- What has piled up while no keeper ran.
savepoint piled;
insert into queen.count_changes (group_id, failed)
select reader.id, 1 from queen.log_groups as reader, generate_series(1, 200001);
select queen.message_counts_measure_v1() \g /dev/null
select pg_temp.shown('failed') as first_round \gset
select queen.message_counts_measure_v1() \g /dev/null
select pg_temp.shown('failed') as second_round \gset
rollback to piled;
select is(
    array[:first_round, :second_round], '{200001,200002}',
    'a measurement takes at most 200,000 changes, and the next takes the rest');

-- A large measurement is followed by a pause.
select pg_temp.push_wide('wide', 4000) \g /dev/null
select queen.message_counts_measure_v1() \g /dev/null
select is(
    (select value from queen.stats where topic = 'counts'), '{"pause": 1}',
    'the pause follows the active partitions');
update queen.stats set value = '{"pause": 3600}' where topic = 'counts';
select pg_temp.push('q', 'p', '{d}') \g /dev/null
select queen.message_counts_measure_v1() \g /dev/null
select is(pg_temp.shown('pushed'), 4003::bigint, 'nothing is measured during it');
update queen.stats set measured_at = now() + interval '1 day' where topic = 'counts';
select queen.message_counts_measure_v1() \g /dev/null
select is(pg_temp.shown('pushed'), 4004::bigint, 'it ends when the clock is set back');

insert into queen.queues (name, created_at)
select 'idle' || n, now() - interval '1 day' from generate_series(1, 1003) as n;
select is(
    array[pg_temp.shown('pushed'), pg_temp.shown('omitted')], '{4004,5}',
    'beyond 1,000 queues, the idlest have no series');

select pg_temp.delete_group('g', 'q', true) \g /dev/null
delete from queen.queues where name = 'wide';
select queen.queue_metrics_rollup_v1(0) \g /dev/null
select is(
    array(select messages from queen.message_counts), '{4}',
    'the roll-up deletes the rows of deleted queues and groups');

select * from finish();
rollback;
