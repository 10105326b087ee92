-- queue_change_loss_v1 on resting partitions, retries, copies and queues beyond its bounds.
\ir ../helpers.psql
select no_plan();

-- 'messages exact'. p_columns: the new values, by their columns of queues.
create function pg_temp.loss(p_queue text, p_columns jsonb default '{"max_wait_time_seconds": 1}')
returns text language sql as $$
    select loss.messages || ' ' || loss.is_exact
    from queen.queues,
         queen.queue_change_loss_v1(queues, jsonb_populate_record(queues, p_columns)) as loss
    where queues.name = p_queue $$;

select pg_temp.hurry() \g /dev/null

select pg_temp.push('q', 'p', '{a,b}'), pg_temp.upkeep() \g /dev/null
select is(pg_temp.loss('q'), '2 true', 'a queue without a group has read nothing');
select pg_temp.pop('q', 'w'), pg_temp.upkeep() \g /dev/null
select is(pg_temp.loss('q'), '2 true', 'leased messages count');
select pg_temp.ack('q', 'w', 'a:completed b:completed'), pg_temp.upkeep() \g /dev/null
select is(pg_temp.loss('q'), '0 true', 'finished ones do not');
select pg_temp.push('q', 'p', '{c}') \g /dev/null
select is(pg_temp.loss('q'), '1 true', 'a push to a resting partition counts at once');

select pg_temp.configure('later', '{"retryMode": "later", "retryDelay": 300000}') \g /dev/null
select pg_temp.push('later', 'p', '{a,b}'), pg_temp.pop('later', 'w') \g /dev/null
select pg_temp.ack('later', 'w', 'a:failed b:completed'), pg_temp.upkeep() \g /dev/null
select is(pg_temp.loss('later'), '1 true', 'a waiting retry counts');
update queen.log_jobs set copied_at = now(), blob = 'a' where partition_id = pg_temp.pid('later');
select is(pg_temp.loss('later', '{"max_wait_time_seconds": 1, "retention_keep_last": 9}'), '1 true',
          'so does a copy, which nothing spares');

select pg_temp.push_wide('wide', 2001) \g /dev/null
select is(pg_temp.loss('wide'), '2001 false', 'it stops at its bound on partitions');
select is(pg_temp.loss('wide', '{"max_wait_time_seconds": 3600}'), '0 true',
          'partitions with only young messages do not count towards the bound');
select alike(pg_temp.raises($$select queen.configure_v2('wide', '{"maxWaitTimeSeconds": 1}', false)$$),
             '22L01%too large to check%', 'a caller who is no admin is then refused');
select count(pg_temp.pop('wide', 'w', p_partition => 'p' || n, p_auto => true))
from generate_series(1001, 3001) as n \g /dev/null
select pg_temp.upkeep() \g /dev/null
select is(pg_temp.loss('wide'), '0 true', 'nor do consumed partitions at rest');

select pg_temp.push('long', 'p', '{a}') \g /dev/null
insert into queen.log_segments
select partition_id, n, n, created_at, blob
from queen.log_segments, generate_series(1, 29999) as n
where partition_id = pg_temp.pid('long');
update queen.log_partitions set last_offset = 29999 where id = pg_temp.pid('long');
select is(pg_temp.loss('long', '{"retention_enabled": true, "retention_bytes": 25000}'),
          '30000 false', 'a queue of too many segments may lose all to a limit near its size');
select is(pg_temp.loss('long', '{"retention_enabled": true, "retention_bytes": 100000}'),
          '0 true', 'and none to a limit far above it');

select * from finish();
