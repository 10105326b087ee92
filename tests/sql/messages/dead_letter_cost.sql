-- Reading, purging and replaying dead letters costs the same with five times the dead letters and idle partitions (ten in make soak).
-- Each call is measured in buffers without statistics, with fresh ones, and with misleading ones.
\ir ../helpers.psql
select no_plan();

create function pg_temp.tenant() returns text language sql as $$ select '11111111-1111-1111-1111-111111111111' $$;
create function pg_temp.theirs() returns text language sql as $$ select rpad(pg_temp.tenant(), 513, '.') || 'q' $$;
select queen.log_provision_v1(array['q', 'q', 'small', pg_temp.theirs()], '{p,rare,p,p}') \g /dev/null
update queen.log_partitions set last_offset = 1000000;

create function pg_temp.fail(p_queue text, p_partition text, p_group text, p_error text, p_from int, p_to int)
returns void language sql as $$
    insert into queen.log_dlq (id, queue_id, partition_id, consumer_group, "offset", transaction_id, payload, error, failed_at)
    select md5(p_queue || p_partition || n)::uuid, (select id from queen.queues where name = p_queue),
           (select pg_temp.pid(p_queue, p_partition)), p_group, n, ('t' || n)::bytea, '1', p_error, to_timestamp(n)
    from generate_series(p_from, p_to) as n $$;
create function pg_temp.grow(p_from int, p_to int) returns void language sql as $$
    select pg_temp.fail('q', 'p', 'g', 'common', 1000 + p_from, 1000 + p_to);
    select queen.log_provision_v1(array_agg('q'::text), array_agg('idle' || n)) from generate_series(p_from / 4 + 1, p_to / 4) as n $$;

-- The rare ones are the oldest, so a scan by time alone reads all others first.
select pg_temp.fail('q', 'rare', 'rare', 'rare', 1, 60), pg_temp.fail('small', 'p', 'g', 'common', 1, 60),
       pg_temp.fail(pg_temp.theirs(), 'p', 'g', 'common', 1, 60) \g /dev/null
update queen.log_dlq set payload = null where "offset" = 60;
select queen.trace_add_v1(gen_random_uuid(), pg_temp.pid('q'), 't', 'g', 'e', '1', null, '{name}') from generate_series(1, 50) \g /dev/null

create temp table calls (what text, statement text, answer bigint, scope text default '');
insert into calls
select 'a page ' || f.what, format('select count(*) from queen.dlq_list_v2(%s, 50, 0, p_cause => '''')', f.filter), f.answer, f.scope
from (values
    ('of all', $$'', '', '', null, null, ''$$, 50, ''),
    ('of a large queue', $$'q', '', '', null, null, ''$$, 50, ''),
    ('of a small queue', $$'small', '', '', null, null, ''$$, 50, ''),
    ('of a common group', $$'q', 'g', '', null, null, ''$$, 50, ''),
    ('of a rare group', $$'', 'rare', '', null, null, ''$$, 50, ''),
    ('of an unknown group', $$'q', 'nobody', '', null, null, ''$$, 0, ''),
    ('of a large partition', $$'q', '', 'p', null, null, ''$$, 50, ''),
    ('of a small partition', $$'', '', 'rare', null, null, ''$$, 50, ''),
    ('of an idle partition', $$'q', '', 'idle1', null, null, ''$$, 0, ''),
    ('of a common reason', $$'', '', '', null, null, 'common'$$, 50, ''),
    ('of a rare reason', $$'q', '', '', null, null, 'rare'$$, 50, ''),
    ('before a time', $$'q', '', '', null, to_timestamp(1100), ''$$, 50, ''),
    ('of a reason between two times', $$'q', '', '', to_timestamp(1101), to_timestamp(1110), 'common'$$, 10, ''),
    ('of a tenant whose neighbour has many', $$'', '', '', null, null, ''$$, 50, pg_temp.tenant())) as f (what, filter, answer, scope);
insert into calls values
    ('the count of a rare reason', $$select queen.dlq_count_v1('q', '', '', null, null, 'rare', p_cause => '')$$, 60),
    ('the reasons of a small queue', $$select queen.dlq_reasons_v1('small', '', '', null, null, '', 50, 0, p_cause => '', p_by_cause => false)::json ->> 'deadLetters'$$, 60),
    ('a step of a purge', $$select queen.dlq_purge_v2('q', '', '', null, null, '', 50, p_cause => '')$$, 50),
    ('a purge by reason', $$select queen.dlq_purge_v2('q', '', '', null, null, 'rare', 100, p_cause => '')$$, 60),
    ('a step of a replay',
     format($$select queen.dlq_step_v1(queen.segments_by_id_v1(null, '{50}', array[repeat('h', 800)::bytea]), array['\x01'::bytea], a.ids, 0, a.ids, null, array[%L::uuid])::int
              from (select array_agg(md5('qp' || n)::uuid) as ids from generate_series(1001, 1050) as n) as a$$, pg_temp.pid('q')), 1),
    ('a dead letter by id', $$select count(*) from queen.dlq_read_v2(md5('qp1001')::uuid, null, null)$$, 1),
    ('a dead letter by address', format($$select count(*) from queen.dlq_read_v2(null, %L, 't1001')$$, pg_temp.pid('q')), 1),
    ('an unknown address', format($$select count(*) from queen.dlq_read_v2(null, %L, 'none')$$, pg_temp.pid('q')), 0),
    ('a deletion by address', format($$select queen.message_delete_v1(%L, 't1001')$$, pg_temp.pid('q')), 1),
    ('traces by name', $$select count(id) from queen.traces_by_name_v1('name', 50, 0)$$, 50);

insert into calls values
    ('the count of a queue', $$select sign(queen.dlq_count_v1('q', '', '', null, null, '', p_cause => ''))$$, 1),
    ('the plan of a replay', $$select count(id) from queen.dlq_replay_plan_v2('q', '', '', null, null, '', 50, p_cause => '', p_start_at => null, p_each => false)$$, 50);

create function pg_temp.buffers() returns numeric language sql as $$
    select sum(pg_stat_get_xact_blocks_fetched(c.oid)) from pg_class c where c.relnamespace = 'queen'::regnamespace $$;
-- Runs a statement and undoes it.
create function pg_temp.cost(p_sql text, p_scope text, out buffers numeric, out answer bigint) language plpgsql as $$
begin
    perform set_config('queen.scope', p_scope, true);
    buffers := pg_temp.buffers();
    execute p_sql into answer;
    buffers := pg_temp.buffers() - buffers;
    raise sqlstate 'QT000';
exception when sqlstate 'QT000' then
    return;
end $$;
create function pg_temp.costs() returns table (what text, buffers numeric, correct boolean) language sql as $$
    select c.what, m.buffers, m.answer = c.answer from calls c, pg_temp.cost(c.statement, c.scope) as m $$;
create temp table small (what text, buffers numeric, correct boolean);
create function pg_temp.flat(p_when text) returns setof text language sql as $$
    select ok(s.correct and l.correct and l.buffers <= 2.5 * s.buffers,
              format('%s, %s: %s buffers, then %s', s.what, p_when, s.buffers, l.buffers))
    from small s join pg_temp.costs() as l using (what) $$;

-- A cause is computed for each row that is read, so rows are counted. Without p_offset, the step is the first.
create function pg_temp.rows_by_cause(p_offset int default null) returns numeric language plpgsql as $$
declare
    c_count constant text := $q$select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relname like 'log\_dlq%'$q$;
    v_before numeric;
    v_after numeric;
begin
    execute c_count into v_before;
    perform queen.dlq_replay_plan_v2('q', '', '', null, null, '', 50, 'common', md5('qp' || p_offset)::uuid, p_each => false);
    execute c_count into v_after;
    return v_after - v_before;
end $$;

select pg_temp.sized(10000, 20000) as many \gset
select pg_temp.grow(1, 2000) \g /dev/null
select pg_temp.upkeep();
select queen.log_sweep_v1(500, 20); -- raises the floor
insert into small select * from pg_temp.costs();
select pg_temp.rows_by_cause() as by_cause \gset
select pg_temp.grow(2001, :many) \g /dev/null
select pg_temp.upkeep();
select queen.log_sweep_v1(500, 20); -- raises the floor
select pg_temp.flat('without statistics');
select cmp_ok(pg_temp.rows_by_cause(), '<', 1.5 * :by_cause, 'the first step of a replay by cause reads no more rows');
select cmp_ok(pg_temp.rows_by_cause(:many), '<', 1.5 * :by_cause, 'nor does a late one');
select is((select min(convert_from(transaction_id, 'utf8')) from queen.dlq_replay_plan_v2('q', '', '', null, null, '', 50, 'common', md5('qp' || :many)::uuid, p_each => false)),
          't' || :many, 'which starts at the given dead letter');
analyze queen.log_dlq, queen.log_partitions, queen.queues, queen.message_traces, queen.message_trace_names;
select pg_temp.flat('with fresh statistics');

-- Stores the dead letters again, with statistics from a time when only those with the error p_known existed.
create temp table letters as
select id, queue_id, partition_id, consumer_group, "offset", transaction_id, payload, error, failed_at from queen.log_dlq;
create function pg_temp.mislead(p_known text) returns void language plpgsql as $$
declare
    c_insert constant text := 'insert into queen.log_dlq (id, queue_id, partition_id, consumer_group, "offset", transaction_id,
                                                          payload, error, failed_at) select * from letters where ';
begin
    delete from queen.log_dlq; -- which the stored counts follow
    truncate queen.log_dlq;
    execute c_insert || 'error = $1' using p_known;
    perform pg_temp.fail('small', 'p', 'gone', 'gone', 0, 0); -- a table without pages would count as unknown, not as empty
    delete from queen.log_dlq where error = 'gone';
    analyze queen.log_dlq;
    execute c_insert || 'error <> $1' using p_known;
end $$;
select pg_temp.mislead('rare') \g /dev/null
select pg_temp.flat('with statistics of the rare ones');
select pg_temp.mislead('none') \g /dev/null
select pg_temp.flat('with statistics of an emptied table');

delete from queen.queues where name = 'small';
select is((select count(*) from queen.dlq_list_v2('', '', '', null, to_timestamp(60), 'common', 50, 0, p_cause => ''))
          + queen.dlq_count_v1('', '', '', null, to_timestamp(60), 'common', p_cause => '')
          + (select count(*) from queen.dlq_read_v2(md5('smallp1')::uuid, null, null)), 0::bigint,
          'dead letters that outlast their queue are invisible');
select is(queen.dlq_count_v1('q', '', '', null, to_timestamp(1010), '', p_cause => ''), 70::bigint, 'a count up to a time includes that time');
select is(pg_temp.rows($$select replayable, unreadable from queen.dlq_replay_plan_v2('q', '', '', null, to_timestamp(1010), '', 0, p_cause => '', p_start_at => null, p_each => false)$$),
          '(69,1)', 'a replay counts those without a payload apart');

select * from finish();
