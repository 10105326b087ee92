-- A round's cost follows the jobs that start and end, and no backlog delays another key.
\ir ../helpers.psql
\ir ../flows.psql
select no_plan();

create function pg_temp.buffers(p_sql text) returns numeric language plpgsql as $$
declare
    c_sum constant text := 'select sum(pg_stat_get_xact_blocks_fetched(oid)) from pg_class
                            where relnamespace = ''queen''::regnamespace';
    v_before numeric;
    v_after numeric;
begin
    execute c_sum into v_before;
    execute p_sql;
    execute c_sum into v_after;
    return v_after - v_before;
end $$;
select is(queen.flows_step_v1(false), null, 'without flows, no step is due');
select cmp_ok(pg_temp.buffers('select queen.flows_step_v1(false)'), '<=', 8::numeric, 'and it reads next to nothing');

create procedure pg_temp.grow(p_by int) language plpgsql as $$
begin
    perform pg_temp.add('busy', 'busy', 1, 2 * p_by, '{"concurrency": 10}');
    perform pg_temp.add('long', p_by || 'limited', p_by, 2, '{"concurrency": 1}');
    perform pg_temp.add('long', 'members', 1, p_by, '{}');
    perform pg_temp.add('unread', 'unread', 1, p_by, '{}');
    perform pg_temp.add('failed', 'busy', 1, p_by, '{"concurrency": 10}');
    perform queen.flow_jobs_clear_v1('failed', null);
    call pg_temp.committed_rounds();
    perform pg_temp.lease('long'), pg_temp.lease('busy');
    call pg_temp.committed_rounds();
    call pg_temp.committed_rounds();
end $$;
create temp table costs (size int, idle numeric, busy numeric);
-- Both rounds read the first page of each list, which has the jobs of the busy key.
create function pg_temp.measure(p_size int) returns void language plpgsql as $$
declare v_idle numeric;
begin
    update queen.flow_lists set resume_from = null, changes = 0;
    v_idle := pg_temp.buffers('select pg_temp.round()');
    perform pg_temp.complete('busy');
    update queen.flow_lists set resume_from = null, changes = 0;
    insert into costs values (p_size, v_idle, pg_temp.buffers('select pg_temp.round()'));
end $$;

\o /dev/null
select pg_temp.job_queue(q) from unnest('{busy,long,unread,failed,album,final,flood,other}'::text[]) as q;
-- The plans are made on nearly empty tables.
select pg_temp.add('busy', 'busy', 1, 50, '{"concurrency": 10}'), pg_temp.start('busy');
call pg_temp.grow(200);
vacuum queen.flow_jobs, queen.flow_changes, queen.flow_arrivals, queen.flow_agenda, queen.log_timers;
select pg_temp.measure(1);
call pg_temp.grow(1800);
vacuum queen.flow_jobs, queen.flow_changes, queen.flow_arrivals, queen.flow_agenda, queen.log_timers;
select pg_temp.measure(10);
\o
select is((select last_offset from queen.log_partition_v1(pg_temp.jobs('busy'))), 29::bigint,
          'each busy round has replaced ten jobs');
select ok(l.idle <= 1.3 * s.idle and l.busy <= 1.3 * s.busy,
          format('at ten times the keys and the held, ready, running and failed jobs: %s to %s buffers, '
                 'and %s to %s when ten jobs end', s.idle, l.idle, s.busy, l.busy))
from costs s, costs l where s.size = 1 and l.size = 10;

\o /dev/null
select pg_temp.add('album', 'album', 1, 1000, '{}'), pg_temp.start('album');
select pg_temp.add('final', 'album', 1, 1, '{"after": "completed"}'), pg_temp.round();
select pg_temp.complete('album', 1);
\o
select is(pg_temp.round(), '', 'a final job waits for the last of 1,000 long members');
select from pg_temp.complete('album') \g /dev/null
select is(pg_temp.round(), 'final', 'and goes in the round after its end, beside 4,000 other running jobs');

select pg_temp.add('flood', 'flood', 1, 1000, '{"concurrency": 1000}'), pg_temp.round() \g /dev/null
select pg_temp.add('other', 'second', 1, 1, '{"concurrency": 1}'), pg_temp.add('plain', '', 1, 1, null) \g /dev/null
select is(pg_temp.round(), 'flood other plain', 'a key with many free places lets another key and a timer through');
select pg_temp.rounds(), pg_temp.add('plain', '', 1, 500, null), pg_temp.round() \g /dev/null
select pg_temp.add('other', 'third', 1, 1, '{"concurrency": 1}') \g /dev/null
select is(pg_temp.round(), 'other plain', 'a flood of timers lets a flow through');

select pg_temp.complete('long') \g /dev/null
call pg_temp.committed_rounds();
select is((select count(*) from queen.flow_jobs where queue = 'long' and state = 'held'), 0::bigint,
          'the pages reach every key');
select * from finish();
