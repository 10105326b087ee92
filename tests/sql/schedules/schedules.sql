-- Schedules: a tick against whatever else changes its row, the bounds of a step, and cost at two sizes.
\ir ../sessions.psql
select no_plan();

create function public.put(p_key text, p_payload text default '1', p_every int default 3600) returns text language sql as $$
    select count(*)::text from queen.schedule_put_v1('q', p_key, null, null, p_every, 'p', p_payload::bytea, null) $$;
-- What a keeper has read, and what it then stores.
create table public.seen (queue text, key text, version bigint, next_at timestamptz, payload bytea);
create function public.read(p_limit int default 500) returns bigint language sql as $$
    delete from public.seen;
    insert into public.seen select d.queue, d.key, d.version, d.next_at, d.payload from queen.schedules_due_v1(p_limit, '-infinity', false) d;
    select count(*) from public.seen $$;
create function public.fire() returns text language sql as $$
    select coalesce(sum(f.fired), 0)::text
    from (select array_agg(1) as counts, array_agg(decode(md5(key), 'hex')) as hashes, array_agg(payload) as blobs, array_agg(queue) as queues,
                 array_agg(key) as keys, array_agg(version) as versions, array_agg(next_at) as ticks, array_agg(now() + interval '1 day') as nexts
          from public.seen) as s,
         queen.schedules_fire_v1(queen.segments_by_id_v1(null, s.counts, s.hashes), s.blobs, s.queues, s.keys, s.versions, s.ticks, s.nexts, '{}') as f $$;
create procedure pg_temp.due() language plpgsql as $$
begin
    perform put('k');
    update queen.schedules set next_at = '2020-01-01';
    commit;
    perform read();
end $$;

call pg_temp.due();
select is(fire(), '1', 'a tick is stored');
select is(fire(), '0', 'a repeat of the statement stores nothing');
call pg_temp.due();
select count(*) from queen.schedules s, queen.schedule_pause_v1('q', 'k', s.updated_at, null) \g /dev/null
select is(fire(), '0', 'a tick that was read before a pause is not stored');
select put('k', '5') \g /dev/null
select is(read(), 0::bigint, 'a PUT keeps the pause');
select is_empty($$select from queen.schedule_pause_v1('q', 'k', '2020-01-01', now())$$, 'a resume of another version is turned back');
select is_empty($$select from queen.schedule_hold_v1('q', 'k', '2020-01-01')$$, 'and so is a run');
delete from queen.schedules;
call pg_temp.due();
select put('k', '2') \g /dev/null
select is(fire(), '0', 'a tick that was read before a PUT is not stored');
select is(read(), 1::bigint, 'but stays due');
select queen.schedule_delete_v1('q', 'k', p_if_match => '', p_if_none_match => '') \g /dev/null
select is(fire(), '0', 'a tick that was read before a DELETE is not stored');

call pg_temp.due();
select pg_temp.do('a', 'begin'), pg_temp.on('a', 'select fire()') \g /dev/null
select is(fire(), '0', 'a second keeper passes over a tick that is being stored');
select is((select count(*) from queen.schedules_due_v1(500, '-infinity', false)), 0::bigint, 'and does not read it');
select pg_temp.send('b', $$select put('k', '3')$$);
select ok(pg_temp.blocked('b'), 'a PUT waits for the tick');
select pg_temp.do('a', 'commit'), pg_temp.fetch('b') \g /dev/null
select is(read(), 0::bigint, 'and does not make it due again');

call pg_temp.due();
select pg_temp.do('a', 'begin'), pg_temp.on('a', 'select fire()') \g /dev/null
select pg_temp.send('b', $$select (queen.queue_delete_v2('q', null, null, null, p_force => false)).existed::text$$);
select ok(pg_temp.blocked('b'), 'the deletion of a queue waits for a tick');
select pg_temp.do('a', 'commit'), pg_temp.fetch('b') \g /dev/null
select is((select count(*) from queen.schedules) + (select count(*) from queen.queues), 0::bigint, 'and leaves nothing');

select pg_temp.do('a', 'begin'), pg_temp.on('a', $$select put('k')$$), pg_temp.send('b', $$select put('k', '4')$$) \g /dev/null
select ok(pg_temp.blocked('b'), 'two PUTs create one schedule');
select pg_temp.do('a', 'commit'), pg_temp.fetch('b') \g /dev/null
select is((select convert_from(payload, 'UTF8') from queen.schedules), '4', 'and the later one wins');
select is_empty($$select from queen.schedule_put_v1('q', 'k', '* * * * *', 'UTC', null, 'p', '1', now() - interval '1 s')$$,
                'a first tick that has passed is turned back');

call pg_temp.due();
select queen.switches_set_v1(null, null, false) \g /dev/null
select is((queen.schedules_next_v1(1000, false)).wait_us, null, 'nothing is due while firing is switched off');
select is(queen.schedules_summary_v1('q')::jsonb,
          '{"count":1,"capped":false,"paused":0,"nextAt":"2020-01-01T00:00:00.000000Z","overdue":1,"lastError":null,"fireEnabled":false}', 'and the summary says so');
select queen.switches_set_v1(null, null, true) \g /dev/null
select is((queen.schedules_next_v1(1000, false)).wait_us, 0::bigint, 'it is due once firing is on');
select queen.log_queue_create_v1('{q}') \g /dev/null
update queen.queues set encryption_enabled = true;
select is(fire(), '0', 'a plain tick is not stored once its queue is encrypted');
update queen.queues set encryption_enabled = false;

select put(n::text, repeat('1', 40000)) from generate_series(1, 2) as n \g /dev/null
update queen.schedules set next_at = '2019-01-01' where key <> 'k';
select is(read(), 1::bigint, 'a step is bounded in bytes');
delete from queen.schedules;

insert into queen.schedules (queue, key, every_seconds, partition, payload, next_at)
values ('q', 'refused', 60, 'p', '1', '2020-01-01'), ('q', 'beside', 60, 'p', '1', '2020-01-02'), ('q', 'not due', 60, 'p', '1', '2200-01-01'),
       ('q', 'no zone', 60, 'p2', '1', '2020-01-01'), ('q', 'other partition', 60, 'p2', '1', '2020-01-01'), ('q2', 'other queue', 60, 'p', '1', '2020-01-01');
select queen.schedules_defer_v1('{q,q}', '{refused,no zone}', array_fill(xmin::text::bigint, '{2}'), '{locked,zone}', '{f,f}', '{t,f}')
from queen.schedules where key = 'refused' \g /dev/null
select is(array(select key || ': ' || last_error from queen.schedules where attempts = 1 order by key), '{beside: locked,no zone: zone,refused: locked}',
          'a refusal puts off the due schedules of its partition, and no others');
delete from queen.schedules;

create function pg_temp.grow(p_from int, p_to int) returns void language sql as $$
    insert into queen.schedules (queue, key, every_seconds, partition, payload, next_at)
    select 'q', n, 60, 'p', '1', '2020-01-01' from generate_series(p_from, p_to) as n $$;
create function pg_temp.rows_read() returns numeric language sql as $$
    select sum(pg_stat_get_xact_tuples_returned(c.oid)) from pg_class c
    where c.relnamespace = 'queen'::regnamespace and c.relname like 'schedules%' $$;
-- Runs a statement and undoes it.
create function pg_temp.cost(p_sql text, out cost numeric) language plpgsql as $$
begin
    cost := pg_temp.rows_read();
    execute p_sql;
    cost := pg_temp.rows_read() - cost;
    raise sqlstate 'QT000';
exception when sqlstate 'QT000' then
    return;
end $$;
create temp view costs as
select statement, pg_temp.cost(statement)
from unnest(array['select read(), fire()', 'select queen.schedules_next_v1(1000, true)', $$select queen.schedules_summary_v1('q')$$,
                  $$select queen.schedules_defer_v1('{q}', '{1}', array[xmin::text::bigint], '{e}', '{f}', '{f}')
                    from queen.schedules where ctid = '(0,1)'$$, $$select put('999')$$,
                  $$select queen.schedule_get_v1('q', 'none')$$, $$select queen.schedule_delete_v1('q', 'none', p_if_match => '', p_if_none_match => '')$$,
                  $$select queen.schedules_page_v1('', 'q', '5', 100)$$, $$select queen.schedules_page_v1('other', '', '', 100)$$,
                  $$select set_config('queen.scope', gen_random_uuid()::text, true), queen.schedules_page_v1('', '', '', 100)$$]) as statement;
-- The statistics stay those of a table with one row, as they are for a while after a bulk of PUTs.
select pg_temp.grow(1, 1);
vacuum full analyze queen.schedules;
select count(cost) from costs, generate_series(1, 6) \g /dev/null
select pg_temp.grow(2, 2000);
create temp table small as table costs;
select pg_temp.grow(2001, 20000);
select cmp_ok(l.cost, '<=', s.cost + 10, format('%s reads no more rows among ten times the schedules', statement))
from small s join costs l using (statement);
select is(read(), 500::bigint, 'a step is bounded in number');
select is(queen.schedules_summary_v1('q') ->> 'capped', 'true', 'the summary says that it stopped counting');

select * from finish();
