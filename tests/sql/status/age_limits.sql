-- A queue whose age limit deletes messages unread is reported, before and after the deletion.
\ir ../helpers.psql
select no_plan();

create temp table cases (queue, partition, options) as values
    ('jobs', queen.job_partition_name_v1(), '{"profile": "jobs", "maxWaitTimeSeconds": 240}'::jsonb),
    ('ordered', 'p', '{"maxWaitTimeSeconds": 240}'),
    ('retention', 'p', '{"retentionEnabled": true, "retentionSeconds": 240}'),
    ('stopped', 'p', '{"maxWaitTimeSeconds": 240}'),
    ('fetched', 'p', '{"maxWaitTimeSeconds": 240}');
create function pg_temp.findings() returns text language sql as $$
    select string_agg(concat_ws(' ', f ->> 'queue', f ->> 'state', f ->> 'count'), ', ' order by f ->> 'queue')
    from json_array_elements(queen.attention_v1(100, 0, p_by_cause => false)::json -> 'findings') as f $$;
create function pg_temp.pass(p_time interval) returns void language sql as $$
    select pg_temp.age(queue, partition, p_time) from cases;
    select queen.log_retention_expired_v1(100, 100) from cases; -- a step may end after one partition
    select queen.queue_metrics_rollup_v1(0) $$;

\o /dev/null
select pg_temp.configure(queue, options) from cases;
select pg_temp.pop('stopped', 'w'), queen.fetch_record_v1('{fetched}');
select pg_temp.push(queue, partition, '{a,b}') from cases;
\o
select is(pg_temp.findings(), null, 'a consumer may be starting');
select pg_temp.pass('121 s') \g /dev/null
select is(pg_temp.findings(), 'jobs no_consumer 2, ordered no_consumer 2, retention no_consumer 2, stopped lagging 2',
          'messages are late after half of their life');
select pg_temp.pass('200 s') \g /dev/null
select is(count(*), 0::bigint, 'they are deleted') from queen.log_segments;
select pg_temp.push('ordered', 'p', '{c}') \g /dev/null
select is(pg_temp.findings(), 'jobs no_consumer 2, ordered no_consumer 3, retention no_consumer 2, stopped expired_unread 2',
          'and still count');
select matches(s.findings::text, 'no_consumer', 'also in why')
from queen.queues q, queen.why_summary_v1(q, p_retries => false) as s where q.name = 'jobs';
select is(count(*), 3::bigint, 'the metric passes the threshold of its alert')
from queen.stats s, jsonb_each_text(s.value) as e where s.topic = 'no_consumer' and e.value::numeric > 300;

select pg_temp.pop('jobs', 'w') \g /dev/null
select is(pg_temp.findings(), 'ordered no_consumer 3, retention no_consumer 2, stopped expired_unread 2', 'a consumer ends the finding');
update queen.group_losses set lost_at = lost_at - interval '1 hour';
select pg_temp.pass('0') \g /dev/null
select is(pg_temp.findings(), null, 'and so does an hour without a loss');

select finish();
