-- A cleanup strands no push that overlaps its clear, and touches no cursor of another queue.
\ir ../sessions.psql
select no_plan();
select pg_temp.hurry();

-- Here a queue with more than 100 partitions is large.
create function pg_temp.clear(p_queue text) returns void language sql as $$
    select from queen.queue_clear_v2(p_queue, '', '', 50, true, 100) $$;

-- The push takes its epoch before the clear, and commits when the cleanup has passed its partition.
select pg_temp.pop('q', 'w'), queen.log_provision_v1(array_agg('q'::text), array_agg('p' || n)) from generate_series(1, 200) as n \g /dev/null
select pg_temp.upkeep();
select name as first from queen.log_catalog order by id limit 1 \gset
select pg_temp.do('a', 'begin'), pg_temp.on('a', format($$select pg_temp.push('q', %L, '{late}')$$, :'first')) \g /dev/null
select pg_temp.clear('q');
select is(queen.log_walks_v1(1, 0), 1::bigint, 'the cleanup passes a partition whose push is under way');
select pg_temp.do('a', 'commit');
select queen.log_settle_v1(array[pg_temp.pid('q', :'first')]) \g /dev/null
select pg_temp.upkeep();
select is(pg_temp.pop('q', 'w', p_auto => true), :'first' || ':late', 'the message that it has missed is delivered');

-- One pop reads two queues, and its group is younger in the second.
select pg_temp.pop('older', 'w'), pg_temp.push_wide('older', 101), pg_temp.pop('older', 'w', 1, 1, 'g', 'p1001', p_auto => true) \g /dev/null
select pg_temp.push('older', 'p1001', '{cleared}'), pg_temp.pop('younger', 'w'), pg_temp.push_wide('younger', 101) \g /dev/null
select pg_temp.clear(q), pg_temp.push(q, 'p1001', '{kept}') from unnest('{older,younger}'::text[]) as q \g /dev/null
select queen.log_pop_wait_v1(array(select id from queen.queues where name <> 'q'), null, 'g') \g /dev/null
select is((select (committed, total_consumed)::text from queen.log_cursor_v1(pg_temp.pid('older', 'p1001'), 'g')), '(1,1)',
          'a pop that mends the cursors of two queues deletes none of them');

select * from finish();
