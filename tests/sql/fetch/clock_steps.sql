-- The safe time mark and the record of clock steps. tests/e2e/system/clock_step.test.mjs sets a real clock back.
begin;
\ir ../helpers.psql
select no_plan();

create function pg_temp.safe_time() returns timestamptz language sql as $$
    select (queen.partitions_changed_v1('[]')::json ->> 'safeTime')::timestamptz $$;

select ok(queen.safe_time_mark_v1() between now() - interval '1 day' and now(), 'the migration covers the safe times of earlier releases');
select pg_temp.safe_time() \g /dev/null
select is(queen.safe_time_mark_v1(), now(), 'a call raises the mark');
select is(current_setting('synchronous_commit'), 'local', 'and waits for no standby');
select pg_temp.push('q', 'p', '{a}') \g /dev/null
select is((select count(*) from queen.clock_steps), 0::bigint, 'a push records nothing while the clock runs forward');

select setval('queen.safe_time_mark', extract(epoch from now() + interval '1 hour')::bigint * 1000000) as ahead \gset
select pg_temp.push('q', 'p' || n, '{a}'), pg_temp.safe_time() from generate_series(1, 20) as n \g /dev/null
select is((select count(*) from queen.clock_steps), 1::bigint, 'the pushes after a step share one row');
select is((select last_value from queen.safe_time_mark), :ahead::bigint, 'the mark never falls');

select setval('queen.safe_time_mark', 1000000) \g /dev/null
set transaction read only;
select is(pg_temp.safe_time(), to_timestamp(1), 'a read-only database answers with its mark');

select * from finish();
rollback;
