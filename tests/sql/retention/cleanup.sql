-- In a large queue, a clear and the removal of a group take effect at once, at a cost that does not follow its size.
\ir ../helpers.psql
select no_plan();
select pg_temp.hurry();

-- Here a queue with more than 100 partitions is large.
create function pg_temp.clear(p_queue text) returns text language sql as $$
    select queen.queue_clear_v2(p_queue, '', '', 50, true, 100)::text $$;
create function pg_temp.shown(p_queue text) returns json language sql as $$ select queen.queue_get_v1(p_queue, 1, 0)::json $$;
create function pg_temp.figures(p_queue text) returns text language sql as $$
    select concat_ws(' ', t ->> 'total', t ->> 'pending') from cast(pg_temp.shown(p_queue) -> 'totals' as json) as t $$;
create function pg_temp.rows_read(p_sql text) returns bigint language plpgsql as $$
declare
    c_read constant text := $q$select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relnamespace = 'queen'::regnamespace$q$;
    v_before bigint;
    v_after bigint;
begin
    execute c_read into v_before;
    execute p_sql;
    execute c_read into v_after;
    return v_after - v_before;
end $$;

select pg_temp.pop(q, 'w'), pg_temp.push_wide(q, n), pg_temp.pop(q, 'w', n, n, p_auto => true)
from (values ('small', 200), ('large', 800)) as t (q, n) \g /dev/null
select pg_temp.upkeep();
vacuum;
create temp table costs as
select q, pg_temp.rows_read(format($$select queen.group_delete_v3('g', %L, true, true, 100)$$, q)) as removal,
       pg_temp.rows_read(format('select pg_temp.clear(%L)', q)) as clear
from unnest('{small,large}'::text[]) as q;
select cmp_ok(l.removal, '<', s.removal + 30, 'a removal reads no more of four times the partitions')
       || E'\n' || cmp_ok(l.clear, '<', s.clear + 30, 'nor does a clear')
from costs s, costs l where s.q = 'small' and l.q = 'large';
select is(pg_temp.figures('large'), '0 0', 'a queue without groups is empty at once');
select pg_temp.push('small', 'p1001', '{kept}'), queen.log_sweep_v1(500, 1000) \g /dev/null
select is(pg_temp.figures('small'), '1 1', 'and counts later messages');
select pg_temp.upkeep();
select is(pg_temp.figures('small') || ', ' || pg_temp.figures('large'), '1 1, 0 0', 'also after the cleanup');

select pg_temp.pop('q', 'w'), pg_temp.push_wide('q', 400), pg_temp.pop('q', 'w', 1, 1, 'g', 'p1001') \g /dev/null
select queen.log_allocate_v1(queen.segments_by_id_v1(array[id], '{1}', array[pg_temp.hash('m' || n)]), array[('m' || n)::bytea], null)
from pg_temp.pid('q', 'p1400') as id, generate_series(1, 1600) as n \g /dev/null
select is(pg_temp.clear('q'), '(2000,,2000)', 'a clear counts all messages in its only step');
select is(pg_temp.figures('q'), '0 0', 'none is pending');
select is(pg_temp.pop('q', 'w', 99, 99), 'nothing', 'delivered');
select is((select count(*) from queen.log_pop_one_v1('{1}', array[pg_temp.pid('q', 'p1002')], '{g}', '{1}', '{0}', '{w}', '{f}', '{q}')),
          0::bigint, 'claimed from the ready board');
select is((select log_start from queen.fetch_bounds_v1('q', 'p1002')), 1::bigint, 'or fetched');
select (queen.group_seek_v2('g', 'q', 'p1003', false, '1970-01-01Z', p_ids => '', p_offset => null)).cursors \g /dev/null
select pg_temp.push('q', 'p1001', '{a}'), pg_temp.push('q', 'p1003', '{b}') \g /dev/null
select is(pg_temp.figures('q'), '2 2', 'later messages are pending');
select matches(pg_temp.pop('q', 'w', 99, 99), '^(p1001:a p1003:b|p1003:b p1001:a)$', 'and are delivered alone, despite an earlier lease or a seek');
select matches(pg_temp.pop('q', 'w', 99, 99, 'late', p_auto => true), '^(p1001:a p1003:b|p1003:b p1001:a)$', 'also to a new group');
select is(pg_temp.shown('q') -> 'cleanup' ->> 'partitionsDone', '0', 'the queue shows its cleanup');
select queen.log_walks_v1(1, 0) from generate_series(1, 2) \g /dev/null
select cmp_ok((pg_temp.shown('q') -> 'cleanup' ->> 'partitionsDone')::int, '>', 0, 'and its progress');
select pg_temp.upkeep();
select is(pg_temp.shown('q') ->> 'cleanup', null, 'until it ends');
select is((select count(*) from queen.log_segments), 3::bigint, 'only the later messages are left');
select is(pg_temp.ack('q', 'w', 'a:completed', 'g', 'p1001'), 'done released acked=1', 'and their leases');
select is(pg_temp.figures('q'), '2 1');

-- A long list is not looked up row by row, and gives the same count.
select queen.log_work_add_v1(id, 0, array_fill(pg_temp.pid('q', 'p1001'), '{10001}')) from queen.queues where name = 'q';
select is(pg_temp.clear('q'), '(2,,1)', 'a queue with a long work list');

-- Removals and clears that keep coming do not hold up the cleanup.
select pg_temp.upkeep(), pg_temp.push_wide('busy', 400) \g /dev/null
create function pg_temp.come_and_go(p_group text) returns void language sql as $$
    select pg_temp.pop('busy', 'w', 400, 400, p_group, p_auto => true);
    select queen.log_sweep_v1(2000, 1000) from generate_series(1, 3);
    select from queen.group_delete_v3(p_group, 'busy', true, false, 100) $$;
create function pg_temp.step() returns void language sql as $$
    select from queen.queues q where q.name = 'busy' and queen.log_cleanup_step_v1(q.id) $$;
create temp view busy_cursors as
select c.* from queen.log_consumers c join queen.log_catalog k on k.id = c.partition_id join queen.queues q on q.id = k.queue_id where q.name = 'busy';

select pg_temp.come_and_go('first'), pg_temp.step(), pg_temp.come_and_go('second'), pg_temp.step(), pg_temp.step() \g /dev/null
select is(pg_temp.shown('busy') -> 'cleanup' ->> 'removedGroups', '["second"]', 'a group that is removed during a round waits for the next');
select pg_temp.step(), pg_temp.come_and_go('second'), pg_temp.step(), pg_temp.step() \g /dev/null
select is(pg_temp.shown('busy') -> 'cleanup' ->> 'removedGroups', '["second"]', 'also if that round was for the same name');
select pg_temp.upkeep();
select is_empty('table busy_cursors', 'and then its cursors go');

select pg_temp.clear('busy') \g /dev/null
select pg_temp.step(), pg_temp.come_and_go('short' || n) from generate_series(1, 5) as n \g /dev/null
select is(pg_temp.shown('busy') -> 'cleanup' ->> 'clearing', 'false', 'a clear ends among short-lived groups');

select pg_temp.upkeep(), pg_temp.push_each('busy', array(select 'p' || n from generate_series(1001, 1400) as n), 'new') \g /dev/null
select pg_temp.clear('busy'), pg_temp.step(), pg_temp.push_each('busy', array(select 'p' || n from generate_series(1001, 1400) as n), 'newer') \g /dev/null
select pg_temp.clear('busy'), pg_temp.step() from generate_series(1, 2) \g /dev/null
select is(pg_temp.figures('busy'), '0 0', 'a clear during a round holds after it');
select pg_temp.clear('busy'), pg_temp.step() from generate_series(1, 8) \g /dev/null
select is((select count(*) from queen.log_segments s join queen.log_catalog k on k.id = s.partition_id join queen.queues q on q.id = k.queue_id
           where q.name = 'busy'), 0::bigint, 'messages are deleted between repeated clears');

select * from finish();
