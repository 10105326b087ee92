-- maxSize in log_allocate_v1: the stored count, the lock, and the repeat after a lost answer.
\ir ../sessions.psql
select no_plan();

create function pg_temp.limited(p_queue text, p_size int) returns void language sql as $$
    select pg_temp.configure(p_queue, jsonb_build_object('maxSize', p_size));
    select pg_temp.push_each(p_queue, '{p,other}', 'first') $$;
-- A statement that pushes so many messages to each partition, and lists the counts that it stored.
create function pg_temp.allocate(p_ids uuid[], p_counts int[], p_request uuid default gen_random_uuid(), p_limited boolean default true)
returns text language sql as $$
    select format($f$select coalesce(string_agg((%2$L::int[])[ordinal]::text, ' ' order by ordinal), 'none')
                     from queen.log_allocate_v1(pg_temp.with_vouch(queen.segments_by_id_v1(%1$L, %2$L, %3$L), %5$L, %6$L, %7$L, %7$L), %3$L, %4$L, p_limited => %8$L)$f$,
                  p_ids, p_counts, array_agg(repeat('h', 16 * u.count)::bytea order by u.ord), p_request, array_agg(0),
                  array_agg(p.last_offset order by u.ord), array_agg(p.last_created_at order by u.ord), p_limited)
    from unnest(p_ids, p_counts) with ordinality as u (id, count, ord), queen.log_partition_v1(u.id) as p $$;
create function pg_temp.add(p_queue text, p_count int) returns text language sql as $$
    select pg_temp.on('c', pg_temp.allocate(array[pg_temp.pid(p_queue)], array[p_count])) $$;
-- Stores a count that does not expire during the test.
create function pg_temp.keep_count(p_queue text) returns void language plpgsql as $$
declare
    c_id constant uuid := (select id from queen.queues where name = p_queue);
begin
    perform queen.queue_size_forget_v1(c_id), queen.queue_size_v1(c_id, 1000, true);
    update queen.queue_sizes set shared_until = counted_at + interval '1 microsecond' where queue_id = c_id;
    assert found;
end $$;

-- A whole request waits for the queue's lock for as long as the test holds it.
select replace(pg_get_functiondef('queen.queue_limits_lock_v1'::regproc), $$DEFAULT '1s'$$, $$DEFAULT '300s'$$) \gexec
select matches(pg_get_function_arguments('queen.queue_limits_lock_v1'::regproc), '300s', 'the test has lengthened the wait');

select pg_temp.limited(q, 30) from unnest('{q,r,wait,lost,groups,dropped,rest}'::text[]) as q \g /dev/null
select is(pg_temp.on('c', pg_temp.allocate(array[pg_temp.pid('q')], '{1}', p_limited => false)), 'none', 'a host that knows of no limit is turned back');
select is(pg_temp.add('q', 8), '8', 'a push that fits is stored');
select is((select count(*) from queen.queue_sizes), 1::bigint, 'and so is the count of a small queue');
select pg_temp.keep_count('q'), pg_temp.push('q', 'new', '{a,b,c,d,e}') \g /dev/null
select is(pg_temp.on('c', pg_temp.allocate(array[pg_temp.pid('q'), pg_temp.pid('r'), pg_temp.pid('q', 'other')], '{8,3,8}')), '3',
          'the segments of a queue count together, with writes that take no lock, and leave other queues alone');
select is(array[pg_temp.add('q', 15), pg_temp.add('q', 1)], '{15,none}', 'the queue fills exactly');
select pg_temp.pop('q', 'w', 1, p_partition => 'other', p_auto => true) \g /dev/null
select is(array[pg_temp.add('q', 1), pg_temp.add('q', 1)], '{1,none}', 'room is noticed at once');

select pg_temp.do('a', 'begin');
select is(pg_temp.on('a', pg_temp.allocate(array[pg_temp.pid('wait', 'other')], '{28}')), '28', 'a push takes the last room');
select matches(pg_temp.raises($$select pg_temp.add('wait', 1)$$), '55P03', 'another partition waits briefly for the lock');
select pg_temp.send('b', $$select queen.queue_room_take_v1('{wait}', '{1}', '{0}', '{}', '{}')::text$$);
select ok(pg_temp.blocked('b'), 'so do whole requests');
select pg_temp.do('a', 'commit');
select is(pg_temp.fetch('b'), 'false', 'which then count that push');

select gen_random_uuid() as running, gen_random_uuid() as late, array[pg_temp.pid('lost')] as ids \gset
select pg_temp.do('a', 'begin'), pg_temp.on('a', pg_temp.allocate(:'ids', '{1}', :'running')) \g /dev/null
select pg_temp.send('b', format('select base_offset::text from queen.log_push_outcome_v1(%L, %L)', :'ids', :'running'));
select ok(pg_temp.blocked('b'), 'a repeat waits for the first try');
select pg_temp.do('a', 'commit');
select is(pg_temp.fetch('b'), '1', 'and reports its segment');
select is_empty(format('select * from queen.log_push_outcome_v1(%L, %L)', :'ids', :'late'), 'a repeat that comes first finds nothing');
select is(pg_temp.on('a', pg_temp.allocate(:'ids', '{1}', :'late')), 'none', 'and the first try then stores nothing');

select pg_temp.add('groups', 18), pg_temp.pop('groups', 'w', 100, 2, p_auto => true), pg_temp.keep_count('groups') \g /dev/null
select pg_temp.pop('groups', 'w', 1, p_group => 'second') \g /dev/null
select is(pg_temp.add('groups', 11), 'none', 'what a new group has to read counts at once');
select pg_temp.delete_group('second', 'groups', true), pg_temp.keep_count('groups'), pg_temp.delete_group('g', 'groups', true) \g /dev/null
select is(pg_temp.add('groups', 11), 'none', 'so does what a deleted group had consumed');

select pg_temp.pop('dropped', 'w', 100, 2, p_auto => true), pg_temp.keep_count('dropped') \g /dev/null
select pg_temp.add('dropped', 30) \g /dev/null
select queen.log_totals_add_v1(queen.log_partitions_drop_v1(array[pg_temp.pid('dropped', 'other')]), null, null) \g /dev/null
select is(pg_temp.add('dropped', 1), 'none', 'a deleted partition makes no room');

select pg_temp.hurry(), pg_temp.pop('rest', 'w', 100, 2, p_auto => true) \g /dev/null
select pg_temp.upkeep(), pg_temp.push('rest', 'p', '{a,b}') \g /dev/null
select is(pg_temp.listed('rest'), 'p p:g', 'beside a resting partition');
select pg_temp.keep_count('rest'), pg_temp.push('rest', 'other', '{c}') \g /dev/null
select is((select queen.queue_size_v1(id, 1000) from queen.queues where name = 'rest'), 3::bigint,
          'the bound and the count agree on what was pushed');

select * from finish();
