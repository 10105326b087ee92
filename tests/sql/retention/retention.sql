-- Retention: the rules on age, the rule on cursors, the cleanup of empty partitions.
begin;
create extension if not exists pgtap;
select no_plan();
\ir ../helpers.psql

-- Steps end by their bounds here, not by the clock.
create or replace function queen.upkeep_until_v1(p_started timestamptz, p_found timestamptz) returns timestamptz language sql as $$ select 'infinity'::timestamptz $$;

-- Three segments of a partition, the first two an hour old.
create function pg_temp.fill(p_queue text) returns void language plpgsql as $$
begin
    perform pg_temp.push(p_queue, 'p', '{a}'), pg_temp.push(p_queue, 'p', '{b,c}');
    update queen.log_segments set created_at = created_at - interval '1 hour' where partition_id = pg_temp.pid(p_queue);
    update queen.log_partitions set oldest_live_at = oldest_live_at - interval '1 hour' where id = pg_temp.pid(p_queue);
    perform pg_temp.push(p_queue, 'p', '{d}');
end $$;
create function pg_temp.kept(p_queue text) returns text language sql as $$
    select p.log_start || ' ' || (select count(*) from queen.log_segments s where s.partition_id = p.id)
           || case when p.oldest_live_at is null then ' empty' else '' end
    from queen.log_partitions p where p.id = pg_temp.pid(p_queue) $$;

do $$ begin perform pg_temp.fill('off'), pg_temp.fill('age'), pg_temp.fill('wait'), pg_temp.fill('done'), pg_temp.fill('all'); end $$;
update queen.queues set retention_seconds = 60, completed_retention_seconds = 60 where name = 'off';
update queen.queues set retention_enabled = true, retention_seconds = 60 where name = 'age';
update queen.queues set max_wait_time_seconds = 60 where name = 'wait';
update queen.queues set retention_enabled = true, completed_retention_seconds = 60 where name = 'done';

select is(queen.log_retention_expired_v1(10, 1), 2::bigint, 'a step is bounded per partition');
select is(pg_temp.kept('age'), '1 2', 'one segment of age');
select is(queen.log_retention_expired_v1(10, 100), 2::bigint, 'the next step takes the rest that is due');
select is(queen.log_retention_expired_v1(10, 100), 0::bigint, 'nothing is due any more');
select is(pg_temp.kept('age'), '3 1', 'retentionSeconds keeps what is young');
select is(pg_temp.kept('wait'), '3 1', 'maxWaitTimeSeconds needs no switch');
select is(pg_temp.kept('off'), '0 3', 'seconds without retentionEnabled delete nothing');
select is(pg_temp.kept('all'), '0 3', 'nor does a queue without rules');
-- Somebody deleted the segments by hand.
select pg_temp.fill('lost');
update queen.queues set retention_enabled = true, retention_seconds = 60 where name = 'lost';
delete from queen.log_segments where partition_id = pg_temp.pid('lost');
select is(queen.log_retention_expired_v1(1, 100), 0::bigint, 'nothing is left to delete');
select is(pg_temp.kept('lost'), '0 0 empty', 'and it is not found again');
select is((select string_agg(retention_type || ' ' || s, ', ' order by retention_type)
           from (select retention_type, sum(messages) as s from queen.retention_history group by 1) t),
          'max_wait_time_eviction 3, retention 3', 'history');

select is(queen.log_retention_completed_v1(10, 100), 0::bigint, 'nobody has consumed: nothing');
select is(pg_temp.pop('done', 'w1', 1), 'p:a', 'one group takes a');
select is(pg_temp.ack('done', 'w1', 'a:completed'), 'done released acked=1', 'and acks it');
select queen.group_configure_v1('done', 'h', '{"options": {"retryLimit": 9}}', false) \g /dev/null
select is(queen.log_retention_completed_v1(10, 100), 1::bigint, 'consumed by the only group; one that has only options holds nothing');
select is(pg_temp.kept('done'), '1 2', 'the first segment is gone');
select is(pg_temp.pop('done', 'w2', 1, 1, 'h'), 'p:b', 'another group starts behind the gap');
select is(pg_temp.pop('done', 'w3', 10), 'p:b,c,d', 'the first goes on');
select is(pg_temp.ack('done', 'w3', 'd:completed'), 'done released acked=3', 'to the end');
select is(queen.log_retention_completed_v1(10, 100), 0::bigint, 'the slowest group decides');

-- When the time of a step is over it ends behind the partition that it cut, and the next one goes on there.
create or replace function queen.upkeep_until_v1(p_started timestamptz, p_found timestamptz) returns timestamptz language sql as $$ select '-infinity'::timestamptz $$;
create or replace function queen.log_retention_plain_v1(p_partition_ids uuid[], p_befores timestamptz[], p_uptos bigint[], p_kinds text[])
returns bigint language sql as 'select 0'; -- retention/retention_wide.sql tests that part
do $$ begin
    for i in 1..4 loop
        perform pg_temp.fill('slow' || i);
        if i <> 2 then
            perform pg_temp.pop('slow' || i, 'w' || i, 10), pg_temp.ack('slow' || i, 'w' || i, 'd:completed');
        end if;
    end loop;
end $$;
update queen.queues set retention_enabled = true, completed_retention_seconds = 60 where name like 'slow%';
savepoint steps;
select is((select array_agg(queen.log_retention_completed_v1(10, 100)) from generate_series(1, 4)), '{2,2,2,0}', 'one partition a step');
select is((select array_agg(pg_temp.kept('slow' || i) order by i) from generate_series(1, 4) i), '{"3 1","0 3","3 1","3 1"}', 'in the end all that was consumed');
rollback to steps;
select is((select array_agg(queen.log_retention_completed_v1(10, 1)) from generate_series(1, 7)), '{1,1,1,1,1,1,0}', 'all of it also when a partition takes several steps');
rollback to steps;
update queen.queues set retention_seconds = 60, completed_retention_seconds = 0 where name like 'slow%';
select is((select array_agg(queen.log_retention_expired_v1(10, 100)) from generate_series(1, 5)), '{2,2,2,2,0}', 'the same for the rules on age');

-- An empty partition goes when it has long been idle, holds no dead letter and no lease.
select is(pg_temp.push('idle', 'p', '{x}'), 'queued 0', 'push');
delete from queen.log_segments where partition_id = pg_temp.pid('idle');
update queen.log_partitions set oldest_live_at = null, last_write_at = now() - interval '40 days', created_at = now() - interval '50 days'
where id = pg_temp.pid('idle');
select is(queen.log_partitions_cleanup_v1(10, 45), 0::bigint, 'not idle for so long');
insert into queen.log_dlq (partition_id, consumer_group, "offset", error) values (pg_temp.pid('idle'), 'g', 0, 'why');
select is(queen.log_partitions_cleanup_v1(10, 30), 0::bigint, 'a dead letter keeps it');
delete from queen.log_dlq;
insert into queen.log_consumers (partition_id, consumer_group, created_at, worker_id, batch_end, lease_expires_at)
values (pg_temp.pid('idle'), 'g', now() - interval '50 days', 'w', 0, now() + interval '1 hour');
select is(queen.log_partitions_cleanup_v1(10, 30), 0::bigint, 'a live lease keeps it');
select pg_temp.expire('idle');
select is(queen.log_partitions_cleanup_v1(10, 30), 1::bigint, 'now it goes');
select is((select count(*) from queen.log_txns t where not exists (select from queen.log_partitions p where p.id = t.partition_id)),
          0::bigint, 'with its hash rows');
select matches(pg_temp.push('idle', 'p', '{x}'), '^queued [1-9]', 'its offsets go on');
select pg_temp.configure('history', '{"profile": "jobs"}'), pg_temp.push('history', '__QUEEN_JOBS__', '{a}'), pg_temp.pop('history', 'w') \gset
select count(*) from queen.job_ack_v1(pg_temp.pid('history', '__QUEEN_JOBS__'), 'g', 'w', '{0}', null, '{completed}', null, null) \gset
select queen.queue_clear_v2('history', '', '', null, p_counts => true), queen.log_partitions_cleanup_v1(999, -1) \gset
select isnt(pg_temp.pid('history', '__QUEEN_JOBS__'), null, 'a job partition outlasts its history, which new jobs would inherit');
select is(array[queen.job_attempts_purge_v1(9), queen.log_partitions_cleanup_v1(999, -1)], '{1,1}', 'then it goes');

select * from finish();
rollback;
