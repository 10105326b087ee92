-- The step of flows does not read the old row versions that an open transaction keeps.
\ir ../sessions.psql
\ir ../flows.psql
select no_plan();
select pg_temp.do('a', 'begin isolation level repeatable read'), pg_temp.on('a', 'select pg_current_xact_id()::text')
\g /dev/null
-- A scan from the beginning would depend on the time that the test takes.
create or replace function queen.bookmark_lifetime_v1() returns interval language sql as $$ select interval '1 day' $$;

create temp table counted as select oid, relname from pg_class where relname ~ '^flow_|^outbox_flow$';
create temp table costs (stage text, relname text, buffers bigint, entries bigint);
create procedure pg_temp.counted_round(p_stage text) language plpgsql as $$
begin
    commit;
    for sign in -1 .. 1 by 2 loop
        perform pg_temp.round() where sign = 1;
        insert into costs
        select p_stage, relname, sign * pg_stat_get_xact_blocks_fetched(oid),
               sign * pg_stat_get_xact_tuples_returned(oid)
        from counted where p_stage is not null;
    end loop;
    commit;
end $$;

-- Jobs of each sort pass through every list. The first four jobs of the queue never end.
create procedure pg_temp.pass(p_stage text, p_times int, p_each int) language plpgsql as $$
declare c_id constant uuid := pg_temp.jobs('q');
begin
    for i in 1 .. p_times loop
        perform pg_temp.add('q', 'limited', 1, p_each, '{"concurrency": 15}'),
                pg_temp.add('q', 'member', 1, p_each, '{}'),
                pg_temp.add('q', 'rate', 1, p_each, '{"concurrency": 100, "cooldownSeconds": 3600}'),
                pg_temp.add('q', 'batch', 1, p_each, '{}'), pg_temp.add('q', 'batch', 1, 1, '{"after": "completed"}'),
                pg_temp.add('q', gen_random_uuid()::text, p_each, 1, '{"concurrency": 1}');
        perform queen.push_flow('q', '1', '{"key": "batch1"}') from generate_series(1, p_each);
        delete from queen.outbox;
        for turn in 1 .. 3 loop
            call pg_temp.counted_round(p_stage);
            perform pg_temp.lease('q');
            call pg_temp.counted_round(p_stage);
            perform pg_temp.complete('q', 4);
            update queen.flow_jobs set ended_at = ended_at - interval '1 hour', cools_until = now()
            where key = 'rate1' and state = 'cooling';
        end loop;
    end loop;
end $$;

\o /dev/null
select pg_temp.job_queue('q');
select pg_temp.add('q', 'limited', 1, 1, '{"concurrency": 15}'), pg_temp.add('q', 'member', 1, 2, '{}');
select pg_temp.add('q', 'stuck', 1, 2, '{"concurrency": 1}'), pg_temp.start('q');
\o
call pg_temp.pass(null, 1, 2);
call pg_temp.pass('early', 2, 2);
call pg_temp.pass(null, pg_temp.sized(10, 100), 20);
call pg_temp.pass(null, 3, 2);
call pg_temp.pass('late', 2, 2);
analyze;
call pg_temp.pass(null, 1, 2);
call pg_temp.pass('with statistics', 2, 2);
select cmp_ok((select count(*) from queen.flow_jobs), '<=', 10::bigint, 'the jobs have passed');
with totals as (select stage, sum(buffers) as buffers, sum(entries) as entries from costs group by stage)
select ok(l.buffers <= 2 * e.buffers and l.entries <= 1.3 * e.entries,
          format('%s buffers and %s index entries at first; %s and %s %s', e.buffers, e.entries, l.buffers, l.entries,
                 l.stage))
from totals e, totals l where e.stage = 'early' and l.stage <> 'early';

-- A push that commits late lies before its key's floor.
select pg_temp.do('b', 'begin'), pg_temp.on('b', $$
    select queen.log_timers_push_v1(array[(
        'q', 'slow', 'Default', now(), 'slow', queen.uuid_v7_v1(), pg_temp.hash('slow'),
        'x,', false, true, '{"key": "late1", "concurrency": 1}', false)::queen.timer_push])::text$$) \g /dev/null
select pg_temp.add('q', 'late', 1, 2, '{"concurrency": 1}'), pg_temp.start('q') \g /dev/null
select pg_temp.do('b', 'commit'), pg_temp.complete('q', 4) \g /dev/null
select pg_temp.round() \g /dev/null
select is(pg_temp.states('late1'), 'open held', 'a late commit keeps its turn');

-- A member and a final job commit after the step has counted the changes.
select pg_temp.add('q', 'raced', 1, 1, '{"after": "ended"}'), queen.flows_count_v1(clock_timestamp()) \g /dev/null
select pg_temp.add('q', 'raced', 1, 1, '{}'), queen.flows_release_v2('{raced1}', clock_timestamp()) \g /dev/null
select is(pg_temp.states('raced1'), 'held open', 'a release sees a member that is not counted yet');
select is_empty('select * from pg_temp.miscounted()', 'every key''s counts agree with its jobs');

-- Only its wake-up ends a cooldown, so that must outlast a lock.
\o /dev/null
select pg_temp.add('q', 'locked', 1, 2, '{"concurrency": 1, "cooldownSeconds": 3600}'), pg_temp.start('q');
select pg_temp.complete('q', 4), pg_temp.rounds();
update queen.flow_jobs set cools_until = now() where key = 'locked1' and state = 'cooling';
select pg_temp.do('b', 'begin');
select pg_temp.on('b', $$select key from queen.flow_jobs where key = 'locked1' and state = 'cooling' for update$$);
select pg_temp.round(), pg_temp.do('b', 'commit'), pg_sleep(0.05), pg_temp.round(); -- the pause before the next try
\o
select is(pg_temp.states('locked1'), 'open', 'a cooldown ends although its row was locked at that time');

-- As in an upgrade, the jobs are older than the trigger.
drop trigger flow_job_changed on queen.flow_jobs;
truncate queen.flow_changes, queen.flow_arrivals, queen.flow_keys, queen.flow_lists,
         queen.flow_agenda, queen.flow_queues;
\ir ../../../sql/functions/flows/flow_job_changed_v1.sql
select is_empty('select * from pg_temp.miscounted()', 'the jobs from before the trigger are counted');
select pg_temp.complete('q'), pg_temp.rounds() \g /dev/null
select is(pg_temp.states('stuck1'), 'open', 'and their ends are found');

select pg_temp.do('a', 'commit') \g /dev/null
create or replace function queen.flow_idle_time_v1() returns interval language sql as $$ select interval '1 us' $$;
delete from queen.log_timers;
delete from queen.flow_jobs;
update queen.flow_agenda set due_at = due_at - interval '1 day';
update queen.flow_queues set due_at = due_at - interval '1 day';
select 'reset queen.flows_looked', 'select from pg_temp.round()' from generate_series(1, pg_temp.sized(15, 200)) \gexec
select is((select count(*) from queen.flow_keys), 0::bigint, 'idle keys are forgotten');
select is(queen.flows_step_v1(false), null, 'and so is all else, so that no step is due');
select * from finish();
