-- Many waiting retries, finished jobs or due timers cost other work nothing, and too large a cancel changes nothing.
\ir ../helpers.psql
select no_plan();

create function pg_temp.queue(p_name text) returns uuid language sql as $$ select id from queen.queues where name = p_name $$;
create function pg_temp.add(p_queue text, p_from int, p_count int) returns text language sql as $$
    select pg_temp.push(p_queue, queen.job_partition_name_v1(), array(select 'j' || n from generate_series(p_from, p_from + p_count - 1) as n)) $$;
-- p_count retries wait, and maxSize has room for ten more jobs.
create function pg_temp.fill(p_queue text, p_count int) returns void language plpgsql as $$
begin
    perform pg_temp.configure(p_queue, jsonb_build_object('profile', 'jobs', 'maxSize', p_count + 10, 'dedupWindowSeconds', 0));
    for n in 0 .. p_count - 1 by 1000 loop
        perform pg_temp.add(p_queue, n, 1000), pg_temp.pop(p_queue, p_queue, 1000, 1000);
    end loop;
    update queen.log_jobs set leased_at = null, ended_at = now(), failures = 1, due_at = now() + interval '1 hour' where worker_id = p_queue;
end $$;
create function pg_temp.fits(p_queue text, p_count int) returns boolean language sql as $$
    select queen.queue_room_take_v1(array[p_queue], array[p_count], '{0}', '{}', '{}') $$;
create function pg_temp.reads(p_sql text, p_queue text) returns numeric language plpgsql as $$
declare
    c_read constant text := $q$select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relnamespace = 'queen'::regnamespace$q$;
    v_before numeric;
    v_after numeric;
    v_right boolean;
begin
    execute c_read into v_before;
    execute p_sql into v_right using p_queue;
    execute c_read into v_after;
    return case when v_right then v_after - v_before end;
end $$;
create function pg_temp.is_flat(p_what text, p_sql text) returns text language sql as $$
    select cmp_ok(pg_temp.reads(p_sql, 'many'), '<=', pg_temp.reads(p_sql, 'few') + 30, p_what || ' reads as much with four times the jobs') $$;

select pg_temp.fill('few', 1000), pg_temp.fill('many', 4000) \g /dev/null
vacuum queen.log_jobs;
select ok(pg_temp.fits('few', 10) and pg_temp.fits('many', 10), 'the first push counts');
select pg_temp.is_flat('the next', 'select pg_temp.fits($1, 10)');
select pg_temp.is_flat('the look-up of a retry', $$select status::json ->> 'state' = 'retrying'
    from queen.job_get_v1(pg_temp.queue($1), 'g', 'j900', 'j900', pg_temp.hash('j900'), '', null, null, p_scanned => false)$$);
select cmp_ok(pg_temp.reads(q, 'many') - pg_temp.reads(q, 'few'), '<=', 4 * 3000 + 30.0, 'why reads a retry once each for the queue, the group, the page and a removal')
from (values ($$select count(*) = 21 from queen.why_queue_v1($1, '', '', 20, 0, p_metadata => true, p_by_cause => false, p_cause => '')$$)) as v (q);
select cmp_ok(pg_temp.reads(q, 'many') - pg_temp.reads(q, 'few'), '<=', 4 * 3000 + 30.0, 'and no more often by cause')
from (values ($$select count(*) = 4 from queen.why_queue_v1($1, '', '', 3, 0, p_by_cause => true, p_metadata => true, p_cause => '')$$)) as v (q);
select pg_temp.is_flat('the first page of retries', $$select array_agg(number) = '{0,1,2,null}'
    from queen.job_page_v1(pg_temp.queue($1), 'g', '{retrying}', null, null, null, 3, p_partition => '', p_cause => '')$$);
select pg_temp.is_flat('the first page of all jobs', $$select array_agg(number) = '{0,1,2,null}'
    from queen.job_page_v1(pg_temp.queue($1), 'g', '{running,retrying,ready}', null, null, null, 3, p_partition => '', p_cause => '')$$);
select pg_temp.is_flat('the page of ready jobs', $$select count(*) = 0 from queen.job_page_v1(pg_temp.queue($1), 'g', '{ready}', null, null, null, 3, p_partition => '', p_cause => '')$$);
select pg_temp.add('few', 5000, 10), pg_temp.add('many', 5000, 10) \g /dev/null
select ok(not pg_temp.fits('many', 1), 'what was pushed since counts');
update queen.queue_sizes set shared_until = 'infinity';
select pg_temp.is_flat('a repeated refusal', 'select not pg_temp.fits($1, 1)');
update queen.queue_sizes set shared_until = now();
delete from queen.log_jobs where "offset" < 5;
select ok(pg_temp.fits('many', 5) and not pg_temp.fits('many', 6), 'a later one counts again');
select queen.group_seek_v2('g', 'many', null, false, '2000-01-01', p_ids => '', p_offset => null) \g /dev/null
select ok(not pg_temp.fits('many', 1), 'so does a push after a seek back');

create function pg_temp.finish_jobs(p_queue text, p_count int) returns void language sql as $$
    select pg_temp.configure(p_queue, '{"profile": "jobs", "dedupWindowSeconds": 0}');
    select pg_temp.add(p_queue, n, 1) from generate_series(0, p_count - 1) as n;
    select pg_temp.pop(p_queue, p_queue, p_count, p_count);
    select queen.job_ack_v1(j.partition_id, 'g', p_queue, array_agg(j."offset"), array_agg(j.hash), array_agg('completed'::text), null, null)
    from queen.jobs_leased_v1(p_queue) as j group by j.partition_id $$;
select pg_temp.finish_jobs('few done', 120), pg_temp.finish_jobs('many done', 480) \g /dev/null
vacuum queen.log_jobs, queen.log_partitions;
select pg_temp.is_flat('the look-up of the oldest finished job', $$select history ~ 'completed'
    from queen.job_get_v1(pg_temp.queue($1 || ' done'), 'g', 'j0', 'j0', pg_temp.hash('j0'), '', null, null, p_scanned => false)$$);
update queen.job_attempts set outcome = 'failed' where "offset" = 1;
insert into queen.log_jobs (group_id, partition_id, "offset", due_at, ended_at, attempts, hash)
select g.id, queen.job_partition_of_v1(g.queue_id), 1, now() + interval '1 hour', now(), 1, pg_temp.hash('j1')
from queen.log_groups g where g.queue_id in (pg_temp.queue('few done'), pg_temp.queue('many done'));
select pg_temp.is_flat('the same behind an old retry', $$select history ~ 'completed'
    from queen.job_get_v1(pg_temp.queue($1 || ' done'), 'g', 'j0', 'j0', pg_temp.hash('j0'), '', null, null, p_scanned => false)$$);

create function pg_temp.claim(p_queue text, p_key int, p_id text) returns text language sql as $$
    select convert_from((queen.job_key_claim_v1(p_queue, p_key::text::bytea, pg_temp.hash(p_id), p_id::bytea, gen_random_uuid(), now(), false)).txn, 'UTF8') $$;
select count(pg_temp.claim(q, n, 'j' || n)), pg_temp.add(q, 1000, size)
from (values ('few done', 100), ('many done', 400)) as v (q, size), generate_series(1000, 999 + size) as n group by q, size \g /dev/null
select pg_temp.is_flat('the claim of a unique key', $$select pg_temp.claim($1 || ' done', 1050, 'other') = 'j1050'$$);
update queen.job_keys set check_at = now(), claimed_at = claimed_at - interval '1 minute';
select pg_temp.pop('few done', 'w', 10, 10), queen.job_keys_purge_v1(1000) \g /dev/null
select is((select count(*) from queen.job_keys where check_at > now()) || ' of ' || count(*), '490 of 490', 'the keys of started jobs are deleted') from queen.job_keys;
select count(queen.job_key_claim_v1(q, 'earlier', pg_temp.hash('e' || n), 'e', gen_random_uuid(), now() + (1000 - n) * interval '1 hour', false))
from (values ('few done', 100), ('many done', 400)) as v (q, size), generate_series(1, size) as n \g /dev/null
select is(count(*), 498::bigint, 'a key keeps each job that an earlier one replaces') from queen.job_keys where kept_for is not null;
select pg_temp.is_flat('a claim beside those jobs', $$select not exists (select from queen.job_keys_claim_v2(array[$1 || ' done'], '{earlier}',
    array[pg_temp.hash('late')], '{late}', array[gen_random_uuid()], '{31536000000000}', false))$$);

select pg_temp.configure('unread', '{"profile": "jobs"}'), pg_temp.add('unread', 0, 1) \g /dev/null
update queen.log_partitions set last_offset = 101199 where queue_id = pg_temp.queue('unread');
select throws_like($$select queen.job_step_v1('cancel', pg_temp.queue('unread'), null, 'ready', null, null, null)$$,
                   'consumerGroup is required: at most 100000 jobs%', 'the first step of too large a cancel is refused');

create function pg_temp.due(p_queue text, p_count int, p_ago interval, p_bytes int) returns void language sql as $$
    insert into queen.log_timers (queue, timer_key, partition, deliver_at, visible_at, txn, message_id, hash, blob, created_at, updated_at)
    select p_queue, n, 'p', t.at, t.at, '', gen_random_uuid(), pg_temp.hash(n::text), rpad(n::text, p_bytes)::bytea, now(), now()
    from generate_series(1, p_count) as n, lateral (select now() - p_ago + n * interval '1 ms') as t (at) $$;
create function pg_temp.left_after(p_batches int) returns text language sql as $$
    select queen.log_timers_fire_v2(100, p_ahead_ms => null) from generate_series(1, p_batches);
    select string_agg(distinct queue, ' ') from queen.log_timers $$;
select setseed(0), pg_temp.due('flood', 2000, '1 hour', 5), count(pg_temp.due('q' || n, 1, '1 s', 5)) from generate_series(1, 70) as n \g /dev/null
select is(pg_temp.left_after(3), 'flood', 'the timers of other queues pass a flood');
select is(pg_temp.left_after(20), null, 'which then gets whole batches');
select is((select string_agg(blob, '' order by base_offset) from queen.log_segments where partition_id = pg_temp.pid('flood')),
          (select string_agg(rpad(n::text, 5), '')::bytea from generate_series(1, 2000) as n), 'and keeps its order');
select pg_temp.due('flood', 40, '1 hour', 70000), pg_temp.due('other', 1, '1 s', 70000) \g /dev/null
select is(pg_temp.left_after(20), 'flood', 'also if each timer fills a batch');

select * from finish();
