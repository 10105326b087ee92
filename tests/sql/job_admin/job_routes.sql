-- What the job routes cost at two sizes, the steps of their bulk actions, and the clean-up after them.
\ir ../sessions.psql
select no_plan();
select pg_temp.hurry() \g /dev/null

create function pg_temp.queue(p_name text) returns uuid language sql as $$ select id from queen.queues where name = p_name $$;
create function pg_temp.jobs(p_queue text) returns uuid language sql as $$ select queen.job_partition_of_v1(pg_temp.queue(p_queue)) $$;
create function pg_temp.add(p_queue text, p_prefix text, p_count int) returns text language sql as $$
    select pg_temp.push(p_queue, queen.job_partition_name_v1(), array(select p_prefix || n from generate_series(1, p_count) as n)) $$;
create function pg_temp.make(p_queue text) returns void language sql as $$
    select pg_temp.configure(p_queue, '{"profile": "jobs", "dedupWindowSeconds": 0, "retryDelay": 3600000}') $$;
create function pg_temp.find(p_queue text, p_id text) returns text language sql as $$
    select status::json ->> 'state'
    from queen.job_get_v1(pg_temp.queue(p_queue), 'g', p_id::bytea, p_id, pg_temp.hash(p_id), '', null, null, p_scanned => false) $$;
create function pg_temp.delay(p_queue text, p_count int) returns void language sql as $$
    insert into queen.log_timers (queue, timer_key, partition, deliver_at, visible_at, txn, message_id, hash, blob, created_at, updated_at)
    select p_queue, 't' || n, 'Default', t.at, t.at, ('t' || n)::bytea, gen_random_uuid(), pg_temp.hash('t' || n), 'x', now(), now()
    from generate_series(1, p_count) as n, lateral (select now() + interval '1 hour' + n * interval '1 ms') as t (at)
    on conflict do nothing $$;

-- Each queue has 60 jobs in every state but these: completed ones before them, and a backlog behind them.
create function pg_temp.fill(p_queue text, p_segments int) returns void language plpgsql as $$
declare
    v_status text;
begin
    perform pg_temp.make(p_queue), pg_temp.delay(p_queue, 60), pg_temp.push(p_queue, 'named', '{first}');
    perform pg_temp.add(p_queue, 'old' || n || '.', 10) from generate_series(1, p_segments) as n;
    while pg_temp.pop(p_queue, 'w', 1000, 1000, p_auto => true) ~ ':' loop end loop;
    foreach v_status in array '{dlq,failed,running}'::text[] loop
        perform pg_temp.add(p_queue, v_status, 60), pg_temp.pop(p_queue, p_queue || v_status, 60, 60, p_lease => 3600);
        continue when v_status = 'running';
        perform from (select array_agg("offset" order by "offset") as offsets from queen.jobs_leased_v1(p_queue || v_status)) as l,
            queen.job_ack_v1(pg_temp.jobs(p_queue), 'g', p_queue || v_status, l.offsets, null, array_fill(v_status, '{60}'), null, null);
        perform from (select array_agg("offset" order by "offset") as offsets from queen.jobs_leased_v1(p_queue || v_status)) as l,
            queen.job_dead_letters_v1(pg_temp.jobs(p_queue), 'g', '', l.offsets, null, null, array_fill('1'::bytea, '{60}'), null);
    end loop;
    perform pg_temp.add(p_queue, 'cancelled', 60), queen.job_step_v1('cancel', pg_temp.queue(p_queue), 'g', 'ready', null, null, null);
    perform pg_temp.add(p_queue, 'new' || n || '.', 10) from generate_series(1, p_segments) as n;
    perform pg_temp.add(p_queue, 'recent', 10);
end $$;
begin;
set local statement_timeout = 0; -- the long form makes 20,000 pushes
select pg_temp.fill('small', 110), pg_temp.fill('large', pg_temp.sized(1100, 10000)) \g /dev/null
commit;
vacuum queen.log_jobs, queen.log_consumers, queen.log_partitions;
select is(queen.job_counts_v1(pg_temp.queue('small'), 'g')::text, '(60,1110,60,60,1101,60,60)', 'the counts');

create temp table calls (what text, sql text, answer text);
insert into calls
select 'a page of ' || s || ' jobs',
       format($$select count(*) from queen.job_page_v1(pg_temp.queue($1), 'g', array[%L], null, null, null, 50, p_partition => '', p_cause => '') where status ~ %1$L$$, s), '50'
from unnest('{scheduled,ready,running,retrying,completed,dead,cancelled}'::text[]) as s;
insert into calls values
    ('the counts', $$select dead from queen.job_counts_v1(pg_temp.queue($1), 'g')$$, '60'),
    ('a dry run', $$select skipped from queen.job_plan_v1(pg_temp.queue($1), 'g', 'ready', p_action => 'run', p_cause => '')$$, '0'),
    ('the look-up of a recent job', $$select pg_temp.find($1, 'recent1')$$, 'ready'),
    ('the look-up of a running job', $$select pg_temp.find($1, 'running1')$$, 'running'),
    ('the look-up of a retrying job', $$select pg_temp.find($1, 'failed1')$$, 'retrying'),
    ('the look-up of a scheduled job', $$select pg_temp.find($1, 't1')$$, 'scheduled'),
    ('the look-up of an old job by its offset',
     $$select status::json ->> 'state' from queen.job_get_v1(pg_temp.queue($1), 'g', 'old1.1', '', pg_temp.hash('old1.1'), '', 0, null, p_scanned => false)$$, 'completed'),
    ('a cancel', $$select state from queen.job_act_v1('cancel', pg_temp.queue($1), 'g', 'log', pg_temp.jobs($1),
                                                      (select last_offset from queen.log_partition_v1(pg_temp.jobs($1))), p_running => false, p_hash => null)$$, 'cancelled'),
    ('a step of cancelling the backlog', $$select changed from queen.job_step_v1('cancel', pg_temp.queue($1), 'g', 'ready', null, null, null)$$, '1000'),
    ('a step of running the retries', $$select changed from queen.job_step_v1('run', pg_temp.queue($1), 'g', 'retrying', null, null, null)$$, '60');

-- Rows that a call reads. It is rolled back.
create function pg_temp.reads(p_sql text, p_queue text, p_answer text) returns numeric language plpgsql as $$
declare
    c_read constant text := $q$select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relnamespace = 'queen'::regnamespace$q$;
    v_before numeric;
    v_after numeric;
    v_answer text;
begin
    execute c_read into v_before;
    execute p_sql into v_answer using p_queue;
    execute c_read into v_after;
    assert v_answer = p_answer, format('%s gave %s', p_sql, v_answer);
    raise sqlstate 'QT000';
exception when sqlstate 'QT000' then
    return v_after - v_before;
end $$;
create function pg_temp.compare(p_when text) returns setof text language sql as $$
    select cmp_ok(pg_temp.reads(sql, 'large', answer), '<=', 1.2 * pg_temp.reads(sql, 'small', answer) + 30,
                  what || ' reads as much with ten times the jobs, ' || p_when)
    from calls $$;
select pg_temp.compare('without statistics');

-- A later step costs the same however many jobs are left or done. The plans are made while the tables are small.
create function pg_temp.steps(p_queue text, p_count int) returns table (what text, reads numeric) language plpgsql as $$
declare
    c_step constant text := $q$select changed from queen.job_step_v1(%L, pg_temp.queue($1), 'g', %2$L,
                                      case %2$L when 'scheduled' then gen_random_uuid() else pg_temp.jobs($1) end, %3$s, null)$q$;
    v_offsets constant bigint[] := array(select generate_series(0, p_count - 1));
begin
    perform pg_temp.make(p_queue), pg_temp.delay(p_queue, p_count);
    for n in 1 .. p_count / 1000 loop
        perform pg_temp.add(p_queue, 'r' || n || '.', 1000), pg_temp.pop(p_queue, p_queue || n, 1000, 1000);
    end loop;
    update queen.log_jobs set leased_at = null where partition_id = (select pg_temp.jobs(p_queue));
    perform pg_temp.add(p_queue, 'b', p_count);
    return query
    select a || ' of ' || s, pg_temp.reads(format(c_step, a, s, -1), p_queue, '1000')
    from (values ('cancel', 'scheduled'), ('cancel', 'retrying'), ('run', 'retrying')) as v (a, s);
    perform queen.job_cancel_v1(queen.job_group_v1(pg_temp.queue(p_queue), 'g'), pg_temp.jobs(p_queue), v_offsets, p_state => null);
    return query select 'cancel of ready', pg_temp.reads(format(c_step, 'cancel', 'ready', p_count - 1), p_queue, '1000');
end $$;
select cmp_ok(l.reads, '<=', 1.2 * s.reads, 'a step of a ' || what || ' jobs reads as much with four times the jobs')
from pg_temp.steps('few', 1000) as s join pg_temp.steps('many', 4000) as l using (what);

-- Three running jobs, eight ready ones, and many retries.
create function pg_temp.retries(p_queue text, p_count int) returns void language plpgsql as $$
begin
    perform pg_temp.make(p_queue), pg_temp.add(p_queue, 'r', p_count), pg_temp.pop(p_queue, p_queue, p_count, p_count);
    perform queen.job_ack_v1(pg_temp.jobs(p_queue), 'g', p_queue, array(select generate_series(3, p_count - 1)::bigint), null,
                             array_fill('failed'::text, array[p_count - 3]), null, null);
    perform pg_temp.add(p_queue, 'n', 7), pg_temp.push(p_queue, 'named', '{first}');
end $$;
select pg_temp.retries('outage', 250), pg_temp.retries('long outage', 1000) \g /dev/null
vacuum queen.log_jobs;
select $$select c::text from queen.job_counts_v2(pg_temp.queue($1), 'g', 100) as c$$ as capped, '(0,8,3,100,,0,0,{retrying})' as counts \gset
select cmp_ok(pg_temp.reads(:'capped', 'long outage', :'counts'), '<=', 1.2 * pg_temp.reads(:'capped', 'outage', :'counts'),
              'counts with a limit read as much beside four times the retries');
select is(queen.job_counts_v2(pg_temp.queue('outage'), 'g', 300)::text, '(0,8,3,247,0,0,0,{})', 'and are exact below it');
select queen.job_step_v1('run', pg_temp.queue('outage'), 'g', 'retrying', null, null, null) \g /dev/null
select is(queen.job_counts_v2(pg_temp.queue('outage'), 'g', 100)::text, '(0,108,3,0,,0,0,{ready})', 'due retries have the limit too');

select pg_temp.configure('held', '{"profile": "jobs", "delayedProcessing": 3600}'), pg_temp.add('held', 'h', 1) \g /dev/null
select is((queen.job_act_v1('run', pg_temp.queue('held'), null, 'log', pg_temp.jobs('held'), 0, p_running => false, p_hash => null)).state,
          'scheduled', 'a job that delayedProcessing holds stays scheduled');

vacuum analyze;
select pg_temp.compare('with statistics');

-- A bulk action leaves what is pushed meanwhile, and moves the cursor, so that no pop passes the cancelled jobs.
select * from queen.job_step_v1('cancel', pg_temp.queue('small'), 'g', 'ready', null, null, null) \gset
select pg_temp.add('small', 'later', 5) \g /dev/null
select is(pg_temp.rows(format($$select changed, id from queen.job_step_v1('cancel', pg_temp.queue('small'), 'g', 'ready', %L, %s, %s)$$,
                              :'id', :number, :p_began)), '(110,)', 'the second step is the last');
select is((select p.last_offset - c.committed from queen.log_partition_v1(pg_temp.jobs('small')) as p, queen.log_cursor_v1(p.id, 'g') as c),
          5::bigint, 'the cursor stands before the later jobs');

-- A cancel that waits for a pop's cursor loses.
select pg_temp.make('race'), pg_temp.add('race', 'a', 1), pg_temp.pop('race', 'w'), pg_temp.add('race', 'b', 1) \g /dev/null
select pg_temp.do('a', 'begin') \g /dev/null
select pg_temp.on('a', $$select count(*)::text from queen.log_pop_multi_v1('{race}', '{null}', '{g}', '{1}', '{1}', '{600}',
                                                     '{w2}', '{false}', '{all}', '{""}')$$) \g /dev/null
select pg_temp.send('b', format($$select (changed, state)::text from queen.job_act_v1('cancel', %L, 'g', 'log', %L, 1, p_running => false, p_hash => null)$$,
                                pg_temp.queue('race'), pg_temp.jobs('race'))) \g /dev/null
select ok(pg_temp.blocked('b'), 'a cancel waits for the pop');
select pg_temp.do('a', 'commit') \g /dev/null
select is(pg_temp.fetch('b'), '(0,running)', 'and then finds the job running');

-- Jobs that were cancelled before the queue had a group.
select pg_temp.make('early'), pg_temp.add('early', 'e', 3), pg_temp.upkeep() \g /dev/null
select queen.job_act_v1('cancel', pg_temp.queue('early'), null, 'log', pg_temp.jobs('early'), 1, p_running => false, p_hash => null), pg_temp.upkeep(), queen.jobs_purge_v1(100) \g /dev/null
select is((select pending from queen.queue_load_v1(array[pg_temp.queue('early')])), 2::bigint, 'are not pending in a quiet queue');
select pg_temp.pop('early', 'w') \g /dev/null
select is((queen.job_act_v1('cancel', pg_temp.queue('early'), null, 'log', pg_temp.jobs('early'), 2, p_running => false, p_hash => null)).changed, null,
          'a cancel that has missed the first group changes nothing');
select queen.queue_clear_v2('early', '', '', null, p_counts => true), queen.jobs_purge_v1(100) \g /dev/null
select is((select count(*) from queen.log_jobs where group_id = 0), 0::bigint, 'their rows go with their messages');
select pg_temp.make('huge'), pg_temp.add('huge', 'h', 1) \g /dev/null
insert into queen.log_jobs (group_id, partition_id, "offset", due_at) select 0, k.id, n, 'infinity'
from (select pg_temp.jobs('huge') offset 0) as k (id), generate_series(1, 100000) as n;
select throws_like($$select queen.job_act_v1('cancel', pg_temp.queue('huge'), null, 'log', pg_temp.jobs('huge'), 0, p_running => false, p_hash => null)$$,
                   'consumerGroup is required: at most 100000 jobs%', 'and they are limited');

select queen.job_step_v1('cancel', pg_temp.queue('small'), null, 'scheduled', null, null, null) \g /dev/null
update queen.cancelled_timers set kept_until = now() - interval '1 second' where hash <> pg_temp.hash('t1');
select queen.jobs_purge_v1(100) \g /dev/null
select is(array[pg_temp.find('small', 't1'), pg_temp.find('small', 't2')], '{cancelled,null}', 'a cancelled timer is kept until its time');

-- Replays of three cleared messages and of a stored one. No retention reaches the former.
select pg_temp.make('copies'), pg_temp.add('copies', 'a', 3), pg_temp.pop('copies', 'w'), queen.queue_clear_v2('copies', '', '', null, p_counts => true),
       pg_temp.add('copies', 'b', 1) \g /dev/null
insert into queen.log_jobs (group_id, partition_id, "offset", due_at, ended_at, created_at, copied_at, blob)
select queen.log_group_id_v1(pg_temp.queue('copies'), 'g'), pg_temp.jobs('copies'), v.*, '2020-01-01', '2020-01-01', 'x'
from (values (0, 'infinity', '2020-01-01'), (1, 'infinity', now()), (2, now(), '2020-01-01'), (3, 'infinity', '2020-01-01')) as v;
select queen.job_copies_expire_v1(1000000) \g /dev/null
select is(array(select "offset" from queen.log_jobs where partition_id = (select pg_temp.jobs('copies')) order by 1), '{1,2,3}',
          'so is a cancelled replay whose original is gone');

select * from finish();
