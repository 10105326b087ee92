-- retentionBytes costs as much with 1,200 partitions and 2,400 segments in one of them as with a quarter of each. Each statement commits.
\ir ../helpers.psql
\ir ../retention_bytes.psql
select no_plan();

create or replace function queen.upkeep_until_v1(p_started timestamptz, p_found timestamptz) returns timestamptz language sql as $$ select 'infinity'::timestamptz $$;

-- The group has read nothing, so every partition stays active. `spared` is always over its limit.
select pg_temp.limit_to('full', 1000000), pg_temp.limit_to('long', 1000000), pg_temp.configure('spared', '{"retentionKeepLast": 1}'), pg_temp.limit_to('spared', 1) \g /dev/null
select pg_temp.pop('full', 'w') \g /dev/null

create function pg_temp.grow(p_from int, p_to int) returns void language sql as $$
    select pg_temp.limit_to('full', 1000000), pg_temp.limit_to('long', 1000000);
    select pg_temp.push_each(queue, array(select 'p' || n from generate_series(p_from, p_to) as n), 'old') from unnest('{full,spared}'::text[]) as queue;
    select pg_temp.push('long', 'p', array[lpad(to_hex(n), 3, '0')]) from generate_series(2 * p_from - 1, 2 * p_to) as n $$;
-- The writes so far lie well before the last pass.
create function pg_temp.rest() returns void language sql as $$
    select pg_temp.retain();
    update queen.log_partitions set last_write_at = last_write_at - interval '1 hour' where last_write_at > now() - interval '1 minute';
    select pg_temp.limit_to(queue, pg_temp.stored(queue)) from unnest('{full,long}'::text[]) as queue $$;

create function pg_temp.cost(p_sql text, out reads numeric, out writes numeric) language plpgsql as $$
declare
    c_count constant text := $q$select sum(pg_stat_get_xact_tuples_returned(oid)),
        sum(pg_stat_get_xact_tuples_inserted(oid) + pg_stat_get_xact_tuples_updated(oid) + pg_stat_get_xact_tuples_deleted(oid))
        from pg_class where relnamespace = 'queen'::regnamespace$q$;
    v_reads numeric;
    v_writes numeric;
begin
    execute c_count into v_reads, v_writes;
    execute p_sql;
    execute c_count into reads, writes;
    reads := reads - v_reads;
    writes := writes - v_writes;
end $$;

create temp table calls (name, push) as values
    ('an idle round', 'select'),
    ('a round that deletes from many partitions', $$select pg_temp.push('full', gen_random_uuid()::text, '{new}') from generate_series(1, 5)$$),
    ('a round that deletes from a long partition', $$select pg_temp.push('long', 'p', array[gen_random_uuid()::text])$$),
    ('a round after a push to a spared partition', $$select pg_temp.push('spared', 'p1', array[gen_random_uuid()::text])$$);
create temp table costs (name text, partitions int, reads numeric, writes numeric);

-- The first round of each kind marks dead index entries.
\o /dev/null
select statement
from (values (1, 300), (301, 1200)) as sizes (first, last),
lateral (select 0, 0, 0, format('select pg_temp.grow(%s, %s)', first, last)
         union all select 0, 0, 1, 'analyze'
         union all
         select try, row_number() over (partition by try, place order by name), place, step
         from generate_series(1, 2) as try, calls,
              unnest(array['select pg_temp.rest()', push, format(
                  'insert into costs select %L, %s, * from pg_temp.cost(''select pg_temp.retain()'')', name, last * (try - 1))]) with ordinality as s (step, place)
        ) as steps (try, call, place, statement)
order by first, try, call, place \gexec
\o
select cmp_ok(large.reads, '<=', small.reads + 150, format('%s reads %s and %s rows', name, small.reads, large.reads))
from costs small join costs large using (name) where small.partitions = 300 and large.partitions = 1200;
select is(writes, 3::numeric, 'an idle round writes nothing but the three rows that this test ages') from costs where name = 'an idle round' and partitions = 1200;
select is(array[pg_temp.stored('full'), pg_temp.stored('long')], '{3600,7200}', 'the rounds have deleted as much as was pushed');
select is(count(*), 1200::bigint, 'and have spared every partition') from queen.log_spared;

-- Counts a queue in steps of ten partitions whose time is always up. `waiting` is the most partitions that a step has left unfinished.
create function pg_temp.count_late(p_queue text, out steps int, out waiting bigint, out bytes bigint) language plpgsql as $$
declare
    c_id constant uuid := (select id from queen.queues where name = p_queue);
    v_step record;
begin
    insert into queen.queue_bytes (queue_id) values (c_id);
    for step in 1 .. 500 loop
        v_step := queen.queue_bytes_count_v1(queen.queue_bytes_v1(c_id), now(), 10, 1000, '-infinity');
        select step, greatest(waiting, count(*)), v_step.least_bytes into steps, waiting, bytes from queen.log_recounts where queue_id = c_id;
        exit when not v_step.has_more;
    end loop;
end $$;
select count(pg_temp.push('short', 'p' || n, '{a}')) from generate_series(1, 95) as n \g /dev/null
select is(pg_temp.count_late('short')::text, '(10,0,95)', 'a slow first count visits each short partition once');
select count(pg_temp.push('deep', 'p' || n % 30, array[lpad(n::text, 4)])) from generate_series(1, 1500) as n \g /dev/null
select ok(waiting < 20 and bytes = 6000, format('and leaves at most two pages of long ones unfinished: %s', waiting)) from pg_temp.count_late('deep');

select pg_temp.push(queue, 'p', '{a}') from unnest('{plain,limited}'::text[]) as queue \g /dev/null
select pg_temp.limit_to('limited', 1000), pg_temp.retain() \g /dev/null
select is((pg_temp.cost(format(push, 'limited'))).writes, (pg_temp.cost(format(push, 'plain'))).writes, 'the limit adds no write to ' || what)
from (values ('a push', $$select pg_temp.push(%L, 'p', '{b}')$$), ('the first push to a partition', $$select pg_temp.push(%L, 'q', '{a}')$$)) as pushes (what, push);

select finish();
