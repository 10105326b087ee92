-- Flows beside retention, the outbox and tenants.
\ir ../helpers.psql
\ir ../flows.psql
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
select pg_sleep(0.05) \g /dev/null
select pg_temp.rounds() \g /dev/null
select is(pg_temp.states('sql1'), 'open', 'and goes if that member turns out to be a duplicate');

\set tenant 11111111-1111-4111-8111-111111111111
select pg_temp.add(queen.name_stored_v1(:'tenant', 'q'), 'aged', 1, 2, '{"after": "completed"}'), pg_temp.rounds()
\g /dev/null
select is(pg_temp.states(queen.name_stored_v1(:'tenant', 'aged1')), 'open held', 'a key belongs to its tenant');
select queen.tenant_delete_step_v2(:'tenant') from generate_series(1, 4) \g /dev/null
select is(array(select key from queen.flow_jobs union select key from queen.flow_keys where key ~ '/'
                union select key from queen.flow_agenda where key ~ '/' union select key from queen.flow_changes order by 1)::text,
          '{aged1,done1,sql1}', 'and is deleted with it');

create function pg_temp.replay(p_queue text, p_options jsonb default '{"jobHistory": false}') returns void language plpgsql as $$
declare c_id constant uuid := gen_random_uuid();
begin
    perform pg_temp.job_queue(p_queue, p_options), pg_temp.pop(p_queue, 'w', p_group => 'h');
    perform pg_temp.add(p_queue, p_queue, 1, 1, '{}'), pg_temp.start(p_queue), pg_temp.complete(p_queue);
    insert into queen.log_dlq (id, partition_id, consumer_group, "offset", payload, error)
    values (c_id, pg_temp.jobs(p_queue), 'g', 0, 'x', 'broke');
    perform queen.log_retention_cut_v1(pg_temp.jobs(p_queue), 'infinity', null, 100);
    perform queen.dlq_retry_step_v1(queen.segments_by_id_v1(null, '{1}', array[pg_temp.hash('x')]), '{x}', array[c_id], null);
end $$;
select pg_temp.replay('acked'), pg_temp.replay('cleared') \g /dev/null
select is(pg_temp.states('acked1'), 'open', 'a replay opens a job whose message is gone');
select pg_temp.complete('acked'), queen.queue_clear_v2('cleared', '', '', 50, p_counts => true), pg_temp.rounds() \g /dev/null
select is(pg_temp.states('acked1'), null, 'its completion counts without history, as does that of another group');
select is(pg_temp.states('cleared1'), 'failed', 'but a clear fails it');

\o /dev/null
select pg_temp.replay('auto', '{}'), pg_temp.replay('died', '{}');
select pg_temp.pop('auto', 'w', p_auto => true), pg_temp.pop('died', 'w');
select queen.job_attempt_add_v1(q, j, 'failed') from queen.queues q, queen.log_jobs j
where q.name = 'died' and j.partition_id = pg_temp.jobs('died');
select pg_temp.complete('died'), pg_temp.rounds();
\o
select is(pg_temp.states('auto1'), null, 'autoAck completes a replay, although it writes no history');
select is(pg_temp.states('died1'), 'failed', 'a replay whose history ends in a failure has failed, also without a dead letter');

\o /dev/null
select pg_temp.replay('lapsed', '{}'), pg_temp.replay('nacked', '{}');
select pg_temp.pop('lapsed', 'w'), pg_temp.pop('nacked', 'w');
update queen.log_jobs set due_at = leased_at where partition_id = pg_temp.jobs('lapsed');
select queen.job_ack_v1(pg_temp.jobs('nacked'), 'g', '', '{0}', array[pg_temp.hash('x')], '{failed}', '{broke}', '{0}');
select pg_temp.pop('lapsed', 'w2', p_auto => true), pg_temp.pop('nacked', 'w2', p_auto => true), pg_temp.rounds();
\o
select is(pg_temp.states('lapsed1'), null, 'autoAck completes a replay after an expired lease');
select is(pg_temp.states('nacked1'), null, 'and after a failed attempt');

-- A seek has moved the cursor before the job, and retention has then deleted the message.
\o /dev/null
select pg_temp.replay('behind', '{}'), pg_temp.pop('behind', 'w');
update queen.log_consumers set committed = -1 where partition_id = pg_temp.jobs('behind');
select queen.job_attempt_add_v1(q, j, outcome)
from queen.queues q, queen.log_jobs j, unnest('{failed,completed}'::text[]) as outcome
where q.name = 'behind' and j.partition_id = pg_temp.jobs('behind');
select pg_temp.complete('behind'), pg_temp.rounds();
\o
select is(pg_temp.states('behind1'), null, 'the last attempt of a replay decides, also ahead of its cursor');

\o /dev/null
select pg_temp.add('ordered', 'ordered', 1, 2, '{"after": "completed"}'), pg_temp.rounds();
select pg_temp.pop('ordered', 'w', p_auto => true);
select queen.log_retention_cut_v1(pg_temp.pid('ordered', 'Default'), 'infinity', null, 100), pg_temp.rounds();
\o
select is(pg_temp.states('ordered1'), 'open', 'a flow goes on in a queue that has become ordered');

\o /dev/null
select pg_temp.job_queue('backoff');
select pg_temp.add('backoff', 'backoff', 300, 2, '{"concurrency": 1}'), pg_temp.start('backoff');
update queen.log_jobs set leased_at = null where partition_id = pg_temp.jobs('backoff');
select pg_temp.rounds();
update queen.log_jobs set due_at = now() where partition_id = pg_temp.jobs('backoff') and "offset" >= 250;
update queen.flow_jobs set check_at = now() where queue = 'backoff' and "offset" >= 250 and check_at > now();
select pg_temp.complete('backoff', 250), pg_temp.round();
\o
select is((select count(*) from queen.flow_jobs where queue = 'backoff' and state = 'held'), 250::bigint,
          'retries that succeed free their places in one round, however many others wait');

\o /dev/null
select pg_temp.job_queue('walk'), pg_temp.add('walk', 'walk', 1, 30, '{}'), pg_temp.start('walk');
select pg_temp.complete('walk', 29);
select 'reset all', 'select pg_temp.round()' from generate_series(1, 60) \gexec
\o
select is((select count(*) from queen.flow_jobs where key = 'walk1'), 29::bigint, 'a walk outlives its session');

\o /dev/null
select pg_temp.add('walk', 'noise', 1, 300, '{"concurrency": 1}'), queen.flow_jobs_clear_v1('walk', null);
select pg_temp.job_queue('two'), pg_temp.pop('two', 'w', p_group => 'h');
select pg_temp.add('two', 'two', 1, 1, '{}'), pg_temp.start('two'), pg_temp.complete('two');
insert into queen.log_dlq (partition_id, consumer_group, "offset", error) values (pg_temp.jobs('two'), 'h', 0, 'broke');
select pg_temp.add('two', 'sought', 1, 1, '{}'), pg_temp.round(), queen.group_seek_v2('h', 'two', null, true, null, p_ids => '', p_offset => null);
select pg_temp.delete_group('h', 'two', false);
\o
select is(pg_temp.states('two1'), null, 'a failure ends at once with its group');

\o /dev/null
select pg_temp.job_queue('late'), pg_temp.add('late', 'late', 1, 1, '{}'), pg_temp.start('late');
update queen.log_jobs set due_at = 'infinity', reason = 'dropped', expiries = 1
where partition_id = pg_temp.jobs('late');
select queen.flow_offsets_settle_v1(pg_temp.jobs('late'));
select queen.job_late_success_v1(q, g.id, pg_temp.jobs('late'), 'g', 'slow', 0, null, null)
from queen.queues q join queen.log_groups g on g.queue_id = q.id where q.name = 'late';
\o
select is(pg_temp.states('late1'), null, 'and with a late success');

\o /dev/null
select queen.push_flow('q', '1', '{"key": "chain1", "after": "ended"}', 'first');
select pg_temp.add('q', 'chain', 1, 1, '{"after": "ended"}'), pg_temp.rounds();
select queen.outbox_delay_v2(queen.segments_by_name_v1('{q}', array[queen.job_partition_name_v1()], '{0}', array[pg_temp.hash('first')]),
                             '{""}', gen_random_uuid(), 0, queen.segments_by_id_v1(null, '{1}',
                             array[pg_temp.hash('first')]), '{x}', array(select id from queen.outbox));
select pg_temp.rounds();
\o
select is(array(select timer_key::text from queen.flow_jobs where key = 'chain1' and state = 'open'), '{first}',
          'no step overtakes an earlier one in the outbox');

-- The calls of a keeper whose fire is refused.
\o /dev/null
select pg_temp.add('q', 'refused', 1, 1, '{"concurrency": 1}'), pg_temp.add('two', 'sound', 1, 1, '{"concurrency": 1}');
update queen.log_timers set hash = 'x'
where message_id = (select message_id from queen.flow_jobs where key = 'refused1');
select $$select queen.log_timers_defer_v1('refused')
         where pg_temp.raises('select pg_temp.round()') is not null
           and pg_temp.raises('select queen.log_timers_fire_v2(1, p_ahead_ms => null)') is not null$$
from generate_series(1, 4) \gexec
\o
select is(array(select key::text from queen.flow_jobs where key in ('refused1', 'sound1') and "offset" >= 0),
          '{sound1}', 'a job that cannot be stored holds up no other key');
select * from finish();
