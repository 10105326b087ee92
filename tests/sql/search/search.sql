-- A step of a search costs the same with ten times the queues, partitions, segments and dead letters, and the steps
-- together return every message once.
\ir ../helpers.psql
select no_plan();

create function pg_temp.first() returns uuid language sql as $$ select '00000000-0000-0000-0000-000000000000'::uuid $$;
create function pg_temp.tenant() returns text language sql as $$ select '11111111-1111-1111-1111-111111111111' $$;

-- Appends a segment for each number, with one message that is named by it.
create function pg_temp.fill(p_queue text, p_partition text, p_from int, p_to int, p_age interval) returns void
language sql as $$
    with segments as (
        insert into queen.log_segments
        select (select pg_temp.pid(p_queue, p_partition)), n, n, now() - p_age, n::text::bytea from generate_series(p_from, p_to) as n
        returning *)
    insert into queen.log_txns
    select s.partition_id, s.base_offset, s.end_offset, s.created_at, null, pg_temp.hash(s.base_offset::text) from segments s;
    update queen.log_partitions set last_offset = p_to, last_created_at = now() - p_age
    where id = (select pg_temp.pid(p_queue, p_partition)) $$;
create function pg_temp.fail(p_queue text, p_partition text, p_group text, p_from int, p_to int, p_created_at timestamptz)
returns void language sql as $$
    insert into queen.log_dlq (partition_id, consumer_group, "offset", payload, error, created_at)
    select (select pg_temp.pid(p_queue, p_partition)), p_group, n, '1', 'boom', p_created_at from generate_series(p_from, p_to) as n $$;

select queen.log_provision_v1('{long,dead,mixed,mixed,mixed,mixed}', '{p,p,a,b,c,empty}') \g /dev/null
create function pg_temp.grow(p_from int, p_to int) returns void language sql as $$
    select pg_temp.fill('long', 'p', p_from, p_to, '1 day'), pg_temp.fail('dead', 'p', 'g', p_from, p_to, now() - interval '1 day');
    update queen.log_partitions set last_offset = p_to, log_start = p_to + 1, last_created_at = now() - interval '1 day'
    where id = (select pg_temp.pid('dead'));
    select queen.log_provision_v1(array_agg('wide'::text), array_agg('p' || n)) from generate_series(p_from, p_to) as n;
    insert into queen.queues (name) select 'q' || n from generate_series(p_from, p_to) as n;
    insert into queen.log_groups (queue_id, consumer_group, cursors_from)
    select q.id, 'g' || n, 'epoch' from queen.queues q, generate_series(p_from, p_to) as n where q.name = 'long' $$;

create temp table calls (what text, statement text, answer bigint, scope text);
insert into calls
select 'a step ' || c.what,
       format($$select count(base_offset) from queen.search_step_v1(%L, %L, null, null, now(), 106, pg_temp.first(), '', 1, null, %L, %s, p_replays => false)$$,
              c.queue, c.partition, c.hash, c.bytes), c.answer, c.scope
from (values ('through segments', 'long', '', null, 1000000, 100, ''),
             ('that its bytes end', 'long', '', null, 1, 1, ''),
             ('through hashes', 'long', '', pg_temp.hash('none'), 1000000, 0, ''),
             ('through dead letters', 'dead', '', null, 1000000, 100, ''),
             ('through partitions', 'wide', '', null, 1000000, 0, ''),
             ('in one of many partitions', 'wide', 'p7', null, 1000000, 0, ''),
             ('through queues', '', 'none', null, 1000000, 0, ''),
             ('through foreign queues', '', '', null, 1000000, 0, pg_temp.tenant()))
     as c (what, queue, partition, hash, bytes, answer, scope);
insert into calls
select 'a count ' || c.what,
       format($$select count(queue_id) from queen.search_count_v1(%L, '', null, null, null, 100, pg_temp.first(), '')$$, c.queue),
       c.answer, c.scope
from (values ('of segments', 'long', 0, ''), ('of partitions', 'wide', 1, ''), ('of foreign queues', '', 1, pg_temp.tenant()))
     as c (what, queue, answer, scope);
insert into calls values
    ('the groups of a hit', format('select json_array_length(groups::json) from queen.search_groups_v1(%L, 5, now(), 50, p_scheduled => false)', pg_temp.pid('long')), 50, ''),
    ('the dead letters of a hit', format('select json_array_length(groups::json) from queen.search_groups_v1(%L, 5, now(), 50, p_scheduled => false)', pg_temp.pid('dead')), 1, '');

create function pg_temp.fetched() returns numeric language sql as $$
    select sum(pg_stat_get_xact_tuples_returned(c.oid)) from pg_class c where c.relnamespace = 'queen'::regnamespace $$;
create function pg_temp.costs() returns table (what text, fetched numeric, correct boolean) language plpgsql as $$
declare
    v_call calls;
    v_answer bigint;
begin
    for v_call in select * from calls loop
        perform set_config('queen.scope', v_call.scope, true);
        fetched := pg_temp.fetched();
        execute v_call.statement into v_answer;
        return query select v_call.what, pg_temp.fetched() - fetched, v_answer = v_call.answer;
    end loop;
    perform set_config('queen.scope', '', true);
end $$;
create temp table small (what text, fetched numeric, correct boolean);
create function pg_temp.flat(p_when text) returns setof text language sql as $$
    select ok(s.correct and l.correct and s.fetched > 0 and l.fetched <= 1.2 * s.fetched + 10,
              format('%s, %s: %s rows, then %s', s.what, p_when, s.fetched, l.fetched))
    from small s join pg_temp.costs() as l using (what) $$;

select pg_temp.grow(0, 299) \g /dev/null
insert into small select * from pg_temp.costs();
select pg_temp.grow(300, 2999) \g /dev/null
select pg_temp.flat('without statistics');
analyze;
select pg_temp.flat('with statistics');

select is((select string_agg(coalesce(base_offset::text, 'end') || ' after ' || passed, ', ')
           from queen.search_step_v1('long', '', null, null, now(), 5000, pg_temp.first(), '', 0, null, pg_temp.hash('7'), 1000000, p_replays => false)),
          '7 after 2992, end after 7', 'hashes leave only the segment that has the id');

-- The messages of all steps, as 'a3 a2'.
create function pg_temp.walk(p_rows int, p_bytes int) returns text language plpgsql as $$
declare
    v_row record;
    v_found text;
begin
    select 0 as round, pg_temp.first() as queue_id, '' as partition, null::bigint as below into v_row;
    for i in 1 .. 100 loop
        for v_row in select * from queen.search_step_v1('mixed', '', null, null, now(), p_rows, v_row.queue_id, v_row.partition,
                                                        v_row.round, v_row.below, null, p_bytes, p_replays => false) loop
            v_found := concat_ws(' ', v_found, v_row.partition || v_row.base_offset);
        end loop;
        if v_row.round = 2 then
            return v_found;
        end if;
    end loop;
    return 'no end';
end $$;
select pg_temp.fill('mixed', 'a', 0, 2, '1 day'), pg_temp.fill('mixed', 'a', 3, 5, '1 minute'), pg_temp.fill('mixed', 'a', 6, 6, '-1 hour'),
       pg_temp.fill('mixed', 'b', 0, 1, '1 day'), pg_temp.fill('mixed', 'c', 5, 6, '1 minute'),
       pg_temp.fail('mixed', 'c', 'g', 3, 5, now() - interval '2 minutes'), pg_temp.fail('mixed', 'c', 'h', 4, 4, now() - interval '2 minutes'),
       pg_temp.fail('mixed', 'c', 'g', 2, 2, null), pg_temp.fail('mixed', 'c', 'g', 0, 0, now() - interval '1 day') \g /dev/null
update queen.log_partitions set log_start = 5 where id = (select pg_temp.pid('mixed', 'c'));
select is(pg_temp.walk(s.rows, s.bytes), 'a5 a4 a3 c6 c5 c4 c3 a2 a1 a0 b1 b0 c2 c0', format('steps of %s rows and %s bytes', s.rows, s.bytes))
from (select n, 1000 from generate_series(7, 20) as n union all values (1000, 1), (1000, 1000)) as s (rows, bytes);

update queen.log_partitions set last_write_at = now() + interval '1 hour' where id = (select pg_temp.pid('mixed', 'a'));
select is((select messages from queen.search_count_v1('mixed', 'a', null, null, null, 100, pg_temp.first(), '')), 7::bigint,
          'a search includes what was pushed before the clock was set back');

select * from finish();
