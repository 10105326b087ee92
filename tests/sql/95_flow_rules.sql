-- Flows beside retention, the outbox and tenants.
\ir helpers.psql
\ir flows.psql
select no_plan();

\o /dev/null
select pg_temp.job_queue('q', '{"jobHistory": false, "completedRetentionSeconds": 60}');
select pg_temp.add('q', 'aged', 1, 1, '{}'), pg_temp.add('q', 'forgotten', 1, 1, '{}');
select pg_temp.add('q', 'done', 1, 2, '{"after": "completed"}');
select pg_temp.add('q', 'aged', 1, 1, '{"after": "completed"}');
select pg_temp.start('q'), pg_temp.complete('q', 2);
select queen.log_retention_cut_v1(pg_temp.jobs('q'), 'infinity', null, 100);
select pg_temp.rounds();
\o
select is(pg_temp.states('aged1'), 'failed held', 'an age limit fails an open job, and leaves a held one');
select is(pg_temp.states('done1'), 'open', 'a completion without history counts, although retention came first');
select is(pg_temp.states('forgotten1'), 'failed', 'a failure is kept');
update queen.flow_jobs set ended_at = ended_at - interval '61 seconds';
select pg_temp.rounds() \g /dev/null
select is(pg_temp.states('forgotten1'), null, 'until completedRetentionSeconds have passed');
select is(pg_temp.states('aged1'), 'failed held', 'or for as long as it blocks a job');

\o /dev/null
select queen.push_flow('q', '1', '{"key": "sql1"}');
select pg_temp.add('q', 'sql', 1, 1, '{"after": "ended"}'), pg_temp.rounds();
\o
select is(pg_temp.states('sql1'), 'held', 'a final job waits for a member in the outbox');
delete from queen.outbox;
update queen.flow_wakeups set due_at = now();
select pg_temp.rounds() \g /dev/null
select is(pg_temp.states('sql1'), 'open', 'and goes if that member turns out to be a duplicate');

\set tenant 11111111-1111-4111-8111-111111111111
select pg_temp.add(queen.name_stored_v1(:'tenant', 'q'), 'aged', 1, 2, '{"after": "completed"}'), pg_temp.rounds()
\g /dev/null
select is(pg_temp.states(queen.name_stored_v1(:'tenant', 'aged1')), 'open held', 'a key belongs to its tenant');
select queen.tenant_delete_step_v2(:'tenant') from generate_series(1, 4) \g /dev/null
select is(array(select key from queen.flow_jobs union select key from queen.flow_wakeups order by 1)::text,
          '{aged1,done1,sql1}', 'and is deleted with it');

create function pg_temp.replay(p_queue text) returns void language plpgsql as $$
declare c_id constant uuid := gen_random_uuid();
begin
    perform pg_temp.job_queue(p_queue, '{"jobHistory": false}');
    perform pg_temp.add(p_queue, p_queue, 1, 1, '{}'), pg_temp.start(p_queue), pg_temp.complete(p_queue);
    insert into queen.log_dlq (id, partition_id, consumer_group, "offset", payload, error)
    values (c_id, pg_temp.jobs(p_queue), 'g', 0, 'x', 'broke');
    perform queen.log_retention_cut_v1(pg_temp.jobs(p_queue), 'infinity', null, 100);
    perform queen.dlq_retry_step_v1(array[c_id], null, null, '{1}', array[pg_temp.hash('x')], '{x}');
end $$;
select pg_temp.replay('acked'), pg_temp.replay('cleared') \g /dev/null
select is(pg_temp.states('acked1'), 'open', 'a replay opens a job whose message is gone');
select pg_temp.complete('acked'), queen.queue_clear_v2('cleared', '', '', 50), pg_temp.rounds() \g /dev/null
select is(pg_temp.states('acked1'), null, 'its completion counts without history');
select is(pg_temp.states('cleared1'), 'failed', 'but a clear fails it');

\o /dev/null
select pg_temp.add('ordered', 'ordered', 1, 2, '{"after": "completed"}'), pg_temp.rounds();
select pg_temp.pop('ordered', 'w', p_auto => true);
select queen.log_retention_cut_v1(pg_temp.pid('ordered', 'Default'), 'infinity', null, 100), pg_temp.rounds();
\o
select is(pg_temp.states('ordered1'), 'open', 'a flow goes on in a queue that has become ordered');
select * from finish();
