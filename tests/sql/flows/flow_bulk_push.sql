-- A batch of pushes has the results of its pushes one by one, and runs no statement for each of them.
\ir ../sessions.psql
\ir ../flows.psql
select no_plan();

create table items (n int, queue text, id text, partition text default 'Default', delay_us bigint default 0,
                    flow jsonb default '{"key": "k", "concurrency": 1}', op text default 'push');
create function apply(p_from int, p_upto int) returns setof text language sql as $$
    select concat_ws(' ', t.status, t.deliver_at, t.txn)
    from (select array_agg(op) as ops, array_agg(queue) as queues, array_agg(id) as ids,
                 array_agg(partition) as partitions, array_agg(delay_us) as delays, array_agg(id::bytea) as txns,
                 array_agg(lpad(n::text, 32, '0')::uuid) as messages, array_agg(decode(md5(id), 'hex')) as hashes,
                 array_agg('x,'::bytea) as blobs, jsonb_agg(flow) as flows
          from (select * from items where n between p_from and p_upto order by n) as i) as a,
         queen.log_timers_apply_v1(ops, queues, ids, partitions, delays, txns, messages, hashes, blobs, null,
                                   p_flows => flows) as t
    order by t.ordinal $$;
-- The answers and the stored rows after calls of one size, which are then undone.
create function pg_temp.outcome(p_from int, p_upto int, p_size int) returns text[] language plpgsql as $$
declare
    v_lines text[] := '{}';
begin
    for i in p_from .. p_upto by p_size loop
        v_lines := v_lines || array(select apply(i, i + p_size - 1));
    end loop;
    v_lines := v_lines || array(select t::text from queen.log_timers t order by 1)
               || array(select concat(to_jsonb(f) - 'turn_id', f.turn_id is null) from queen.flow_jobs f order by 1);
    raise sqlstate 'UNDO0';
exception when sqlstate 'UNDO0' then
    return v_lines;
end $$;
create function pg_temp.one_of(variadic p_choices text[]) returns text language sql as $$
    select p_choices[1 + floor(random() * cardinality(p_choices))] $$;

\o /dev/null
select pg_temp.job_queue('q'), pg_temp.job_queue('zero', '{"dedupWindowSeconds": 0}'), setseed(0.5);
insert into items (n, queue, id, delay_us, flow)
select n, pg_temp.one_of('q', 'zero'), floor(random() * 60), pg_temp.one_of('0', '0', '-1', '3600000000')::bigint,
       pg_temp.one_of(null, '{"key": "a"}', '{"key": "a", "concurrency": 2, "cooldownSeconds": 1.5}',
                      '{"key": "b", "after": "completed"}', '{"key": "b", "after": "ended"}')::jsonb
from generate_series(1, 300) as n;
update items set partition = pg_temp.one_of('Default', 'p') where flow is null;
insert into items (n, queue, id, op) select 300 + n, 'zero', n, 'cancel' from generate_series(1, 40) as n;
select apply(1, 100);
select pg_temp.start('q');
select apply(301, 340);
\o
-- The first 20 are second tries, also of jobs that were cancelled meanwhile.
select is(pg_temp.outcome(81, 300, p_size => 220), pg_temp.outcome(81, 300, p_size => 1), 'random pushes agree');
select set_eq($$select split_part(apply(81, 300), ' ', 1)$$, '{scheduled,duplicate}'::text[],
              'they have every status');
select ok(count(replaces) > 0 and count(turn_id) > 0 and count(job_id) > 0,
          'and replace failures, take over turns, and wait beside jobs with their ids')
from queen.flow_jobs;

-- Timers are locked in the order of their keys, across pushes and other operations.
insert into items (n, queue, id, op)
values (401, 'q', 'a', 'push'), (402, 'q', 'b', 'push'), (403, 'q', 'c', 'push'), (404, 'q', 'd', 'push'),
       (411, 'q', 'd', 'push'), (412, 'q', 'c', 'push'), (413, 'q', 'b', 'cancel'), (414, 'q', 'a', 'push');
create function pg_temp.free_while_blocked(p_table text, p_key text, p_from int) returns text language plpgsql as $$
declare
    v_free text;
begin
    perform pg_temp.do('a', 'begin'), pg_temp.do('b', 'begin'),
            pg_temp.on('a', format('select queue from queen.%I where timer_key = %L for update', p_table, p_key)),
            pg_temp.send('b', format('select apply(%s, %s)', p_from, p_from + 3)), pg_temp.blocked('b');
    v_free := pg_temp.on('c', format('select timer_key from queen.%I where timer_key ~ %L
                                      order by 1 for update skip locked', p_table, '^[a-d]$'));
    perform pg_temp.do('a', 'rollback'), pg_temp.fetch('b'), pg_temp.do('b', 'rollback');
    return v_free;
end $$;
select apply(401, 404) \g /dev/null
select is(pg_temp.free_while_blocked('log_timers', 'b', 411), 'c d', 'a cancel waits between two batches');
select is(pg_temp.free_while_blocked('log_timers', 'c', 411), 'd', 'a batch locks its timers in order');

-- So are the failures that a batch replaces, whatever their message ids.
\o /dev/null
update items set op = 'cancel' where n between 401 and 404;
select apply(401, 404);
delete from queen.flow_jobs where timer_key ~ '^[a-d]$';
update items set queue = 'zero', op = case when n > 410 then 'push' else op end where n > 400;
select apply(411, 414);
select apply(401, 404);
update items set n = n + 10 where n > 410;
\o
select is(pg_temp.free_while_blocked('flow_jobs', 'c', 421), 'd', 'a batch locks its failures in order');

set track_functions = 'all';
create function pg_temp.calls(p_from int, p_count int) returns numeric language plpgsql as $$
declare
    c_count constant text := $q$select coalesce(sum(calls), 0) from pg_stat_xact_user_functions
                                where schemaname = 'queen' and funcname <> 'flow_job_changed_v1'$q$;
    v_before numeric;
    v_after numeric;
begin
    insert into items (n, queue, id) select n, 'q', n from generate_series(p_from, p_from + p_count - 1) as n;
    execute c_count into v_before;
    perform apply(p_from, p_from + p_count - 1);
    execute c_count into v_after;
    return nullif(v_after - v_before, 0);
end $$;
select pg_temp.calls(1000, 2) \g /dev/null
select cmp_ok(pg_temp.calls(2000, 200), '=', pg_temp.calls(3000, 2), 'only the trigger is called for each job');
select * from finish();
