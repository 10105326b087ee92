-- Work that is skipped for a while after its last run goes on when the clock is set back.
-- A step back is simulated by moving the stored times forward.
begin;
\ir ../helpers.psql
select no_plan();

\set ahead 'clock_timestamp() + interval ''3 hours'''

-- The roll-up
select pg_temp.push('q', 'p', '{a}'), queen.queue_metrics_rollup_v1(0);
update queen.stats set measured_at = :ahead;
update queen.backlog_minutes set minute = minute + interval '3 hours';
update queen.backlog_changes set minute = minute + interval '3 hours';
update queen.group_lag_minutes set minute = minute + interval '3 hours';
delete from queen.queue_metrics_minute;
insert into queen.queue_fetches values (gen_random_uuid(), now());
select pg_temp.push('q', 'p', '{b,c}');

select is((queen.queue_metrics_rollup_v1(50)).queues, 1::bigint, 'the queues are measured');
select is_empty('select from queen.queue_fetches', 'the trims run');
select results_eq(
    $$select pushed::int, seconds::int, minute <= clock_timestamp()
      from queen.queue_metrics_minute$$,
    $$values (2, 60, true)$$,
    'the pushes count as those of a usual minute');
select results_eq(
    $$select pending::int
      from queen.backlog_history_v1(array(select id from queen.queues), '-infinity')$$,
    $$values (3)$$,
    'the history has the present backlog, and no later minute');
select is((select count(*) from queen.group_lag_minutes), 1::bigint, 'nor has that of the groups');
select is((queen.queue_metrics_rollup_v1(50)).queues, null, 'the next call is too soon again');

-- A host's counters
create function pg_temp.report(p_host text, p_count bigint) returns boolean language sql as $$
    select queen.metrics_rollup_v1(p_host, '/run', '{n}', array[p_count], '{}', '{}', '{}') $$;
select pg_temp.report('old', 1);
update queen.metrics_last set taken_at = :ahead;
select pg_temp.report('old', 2);
select is((select seconds::int from queen.metrics_minute), 60, 'counters cover a usual minute');

-- The answer to a new host
update queen.metrics_last set answered_at = :ahead;
select pg_temp.report('new', 1), queen.host_has_peers_v1('old', '/run', 60000);
select ok(
    (select answered_at <= clock_timestamp() from queen.metrics_last where host = 'old'),
    'a host answers the report of a new one');

-- Records that are renewed only now and then
delete from queen.queue_fetches;
select queen.fetch_record_v1('{q}');
update queen.queue_fetches set fetched_at = :ahead;
select queen.fetch_record_v1('{q}');
select is((select fetched_at from queen.queue_fetches), now(), 'a fetch is recorded');

select queen.lease_holders_add_v1(array[queen.tenant_default_v1()::uuid], '{tag}', '{name}');
update queen.lease_holders set seen_at = :ahead;
select queen.lease_holders_add_v1(array[queen.tenant_default_v1()::uuid], '{tag}', '{name}');
select is((select seen_at from queen.lease_holders), now(), 'a holder is recorded');

select * from finish();
rollback;
