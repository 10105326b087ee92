-- The steps of a search return every timer and replay once, name no foreign queue, and cost the same with ten times
-- as many.
\ir ../helpers.psql
select no_plan();
\set first '00000000-0000-0000-0000-000000000000'
\set tenant '11111111-1111-1111-1111-111111111111'

create function pg_temp.set(p_queue text, p_from int, p_to int) returns void language sql as $$
    insert into queen.log_timers (queue, timer_key, partition, deliver_at, visible_at, txn, message_id, hash, blob,
                                  created_at, updated_at)
    select p_queue, n, 'Default', now(), 'infinity', 't', gen_random_uuid(), pg_temp.hash('t'), 'x', now(), now()
    from generate_series(p_from, p_to) as n $$;
create function pg_temp.cancel(p_queue text, p_count int) returns void language sql as $$
    insert into queen.cancelled_timers
    select q.id, gen_random_uuid(), 'h', 'Default', 'x', now(), now(), now()
    from queen.queues q, generate_series(1, p_count) where q.name = p_queue $$;
-- Gives the queue `gone` a dead letter, a replay and a row without a message in turn, and the tenant more queues.
create function pg_temp.grow(p_tenant text, p_from int, p_to int) returns void language sql as $$
    select pg_temp.set('a', p_from, p_to), pg_temp.cancel('c', p_to - p_from + 1);
    insert into queen.queues (name)
    select queen.name_stored_v1(p_tenant, 'secret' || n) from generate_series(p_from, p_to) as n;
    select pg_temp.set(queen.name_stored_v1(p_tenant, 'secret' || n), 1, 1) from generate_series(p_from, p_to) as n;
    insert into queen.log_dlq (partition_id, consumer_group, "offset", payload, error)
    select (select pg_temp.pid('gone')), 'g', 3 * n, '1', 'boom' from generate_series(p_from, p_to) as n;
    insert into queen.log_jobs (group_id, partition_id, "offset", due_at, copied_at, blob)
    select g.id, (select pg_temp.pid('gone')), 3 * n + r.shift, now(), r.copied_at, r.blob
    from queen.log_groups g, generate_series(p_from, p_to) as n,
         (values (1, now(), 'x'::bytea), (2, null, null)) as r (shift, copied_at, blob);
    update queen.log_partitions
    set last_offset = 3 * p_to + 2, log_start = 3 * p_to + 3, last_created_at = now() - interval '1 day' $$;

-- The queues of the timers of all steps.
create function pg_temp.walk(p_rows int, p_bytes int, p_first uuid) returns text language plpgsql as $$
declare
    v_row record;
    v_found text := '';
begin
    select 1 as round, p_first as queue_id, '' as queue, '' as key into v_row;
    for i in 1 .. 100 loop
        for v_row in select * from queen.search_timers_step_v1('', '', null, null, now(), p_rows, v_row.queue_id,
                                                               v_row.queue, v_row.round, v_row.key, null, p_bytes) loop
            if v_row.blob is not null or v_row.queue like '%secret%' then
                v_found := v_found || v_row.queue;
            end if;
        end loop;
        if v_row.round = 3 then
            return v_found;
        end if;
    end loop;
    return 'no end';
end $$;

\o /dev/null
select queen.log_provision_v1('{gone}', '{p}');
insert into queen.log_groups (queue_id, consumer_group, cursors_from)
select q.id, g, 'epoch' from queen.queues q, unnest('{g,h}'::text[]) as g;
insert into queen.queues (name) values ('a'), ('c');
select pg_temp.grow(:'tenant', 0, 2), pg_temp.set('0', 1, 2), pg_temp.set('b', 1, 2), pg_temp.set('c', 1, 1);
\o
select is(pg_temp.walk(s.rows, s.bytes, :'first'), '00aaabbcccc', format('steps of %s rows and %s bytes', s.rows, s.bytes))
from (select n, 1000 from generate_series(4, 12) as n union all values (1000, 1), (1000, 1000)) as s (rows, bytes);
select is(string_agg(base_offset::text, ' '), '7 6 4 3 1 0', 'replays and dead letters come by offset, each once')
from queen.search_step_v1('gone', '', null, null, now(), 100, :'first', '', 0, null, null, 1000, p_replays => true);

create temp table calls as
select c.what, c.scope,
       format($$select from queen.search_timers_step_v1(%L, %L, null, null, now(), 50, %L, '', %s, '', %L, 100000)$$,
              c.queue, c.partition, :'first', c.round, c.hash) as statement
from (values ('timers', 'a', '', 1, null, ''),
             ('hashes', 'a', '', 1, pg_temp.hash('none'), ''),
             ('other partitions', 'a', 'none', 1, null, ''),
             ('cancelled timers', 'c', '', 2, null, ''),
             ('foreign queues', '', '', 1, null, ''),
             ('own queues', '', '', 1, null, :'tenant'),
             ('queues without cancelled timers', '', '', 2, null, :'tenant'))
     as c (what, queue, partition, round, hash, scope)
union all
select 'replays', '',
       format($$select from queen.search_step_v1('gone', '', null, null, now(), 50, %L, '', 1, null, null, 100000, true)$$,
              :'first');
create function pg_temp.cost(p_call calls) returns numeric language plpgsql as $$
declare
    c_count constant text := $q$select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class
                                where relnamespace = 'queen'::regnamespace$q$;
    v_before numeric;
    v_after numeric;
begin
    perform set_config('queen.scope', p_call.scope, true);
    execute c_count into v_before;
    execute p_call.statement;
    execute c_count into v_after;
    return v_after - v_before;
end $$;

select pg_temp.grow(:'tenant', 3, 99) \g /dev/null
create temp table small as select c.what, pg_temp.cost(c) as rows from calls c;
create function pg_temp.flat(p_when text) returns setof text language sql as $$
    select ok(s.rows > 0 and large <= 1.2 * s.rows + 10, format('%s, %s: %s rows, then %s', what, p_when, s.rows, large))
    from small s join calls c using (what), pg_temp.cost(c) as large $$;
select pg_temp.grow(:'tenant', 100, 999) \g /dev/null
select pg_temp.flat('without statistics');
analyze;
select pg_temp.flat('with statistics');

select * from finish();
