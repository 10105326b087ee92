-- What counts as a group's loss to an age limit, in the cases that need a large queue or a row.
\ir ../helpers.psql
select no_plan();

create function pg_temp.losses(p_queue text) returns text language sql as $$
    select string_agg(loss.consumer_group || ' ' || loss.messages, ', ' order by loss.consumer_group)
    from queen.queues queue, queen.group_losses_v1(queue.id) as loss
    where queue.name = p_queue $$;
create function pg_temp.cut(p_queue text, p_partition text default 'p', p_segments int default 100)
returns void language sql as $$
    select queen.log_retention_cut_v1(pg_temp.pid(p_queue, p_partition), 'infinity', null,
                                      p_segments) $$;

\o /dev/null
select pg_temp.push_wide('wide', 1200);
select pg_temp.pop('wide', 'w', 1, p_partition => 'p1001');
select pg_temp.pop('wide', 'w', 1, p_partition => 'p1001', p_group => 'new', p_mode => 'new');
select part.name as unseeded
from queen.log_catalog part
where not exists (select from queen.log_consumers reader where reader.partition_id = part.id)
limit 1 \gset
select pg_temp.push('wide', :'unseeded', '{x,y}'), pg_temp.cut('wide', :'unseeded');
\o
select is(pg_temp.losses('wide'), 'g 3, new 2', 'a group loses messages before its cursor is made');

\o /dev/null
select pg_temp.configure('sqs.fifo', '{"leaseTime": 3600}'), pg_temp.push('sqs.fifo', 'p', '{a,b}');
select pg_temp.pop('sqs.fifo', 'w', 1, p_group => '__QUEUE_MODE__'), pg_temp.cut('sqs.fifo');
\o
select is(pg_temp.losses('sqs.fifo'), '__QUEUE_MODE__ 2', 'a lease that ends with its message');

\o /dev/null
select pg_temp.configure('later', '{"retryMode": "later"}'), pg_temp.push('later', 'p', '{a,b}');
select pg_temp.pop('later', 'w'), pg_temp.ack('later', 'w', 'a:failed b:completed');
select pg_temp.cut('later');
\o
select is(pg_temp.losses('later'), 'g 1', 'a retry behind its cursor');

\o /dev/null
select pg_temp.pop('latest', 'w'), pg_temp.configure('latest', '{}'), pg_temp.pop('latest', 'w');
update queen.consumer_groups_metadata set conflation = true
where queue_id = (select id from queen.queues where name = 'latest');
select pg_temp.push('latest', 'p', '{a,b}'), pg_temp.push('latest', 'p', '{c,d}');
select pg_temp.cut('latest', p_segments => 1);
\o
select is(pg_temp.losses('latest'), null, 'a conflating group does not want superseded messages');
select pg_temp.cut('latest') \g /dev/null
select is(pg_temp.losses('latest'), 'g 1', 'but it loses the newest');

\o /dev/null
select pg_temp.configure('copies', '{"maxWaitTimeSeconds": 60}'), pg_temp.push('copies', 'p', '{a}');
select pg_temp.pop('copies', 'w', p_auto => true);
insert into queen.log_jobs (group_id, partition_id, "offset", due_at, copied_at, blob)
select queen.log_group_id_v1(id, 'g'), pg_temp.pid('copies'), 0, now(), now() - interval '1 h', 'a'
from queen.queues where name = 'copies';
select pg_temp.cut('copies');
\o
select is(pg_temp.losses('copies'), null, 'a replay outlasts its original');
select queen.job_copies_expire_v1(100) \g /dev/null
select is(pg_temp.losses('copies'), 'g 1', 'and is lost when it reaches the limit itself');

\o /dev/null
select pg_temp.delete_group('g', 'copies', true), queen.queue_delete_v2('later', '', '', '', p_force => false);
select queen.queue_metrics_rollup_v1(0);
\o
select is(count(*), 4::bigint, 'the roll-up forgets deleted groups and queues')
from queen.group_losses;

select finish();
