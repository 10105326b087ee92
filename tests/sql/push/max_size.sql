-- maxSize: the decision under the queue's lock, and the look without one.
\ir ../sessions.psql
select no_plan();

select pg_temp.configure(q, '{"maxSize": 3}') from unnest('{q,r}'::text[]) as q \g /dev/null
select pg_temp.configure('free', '{}'), pg_temp.push('q', 'p', '{a}') \g /dev/null

create function pg_temp.take(p_queue text, p_count int) returns text language sql as $$
    select format($f$select queen.queue_room_take_v1('{%s}', '{%s}', '{0}', '{}', '{}')::text$f$, p_queue, p_count) $$;
create function pg_temp.look(p_queues text[], p_counts int[], p_requests int[], p_acked uuid[] default '{}', p_by int[] default '{}')
returns text language sql as $$
    select string_agg(format('%s %s %s', request, case when refused then 'refused' else 'behind' end, queue), ', ')
    from queen.queue_room_look_v1(p_queues, p_counts, p_requests, p_acked, p_by) $$;

select is(pg_temp.look('{q,q,q,q,free}', '{3,1,1,1,9}', '{0,1,2,3,4}'), '0 refused q, 3 behind q',
          'a refused request takes no room from later ones');
select is(pg_temp.look('{r,q,r}', '{3,3,3}', '{0,0,1}'), '0 refused q', 'nor in its other queues');
select is(pg_temp.look('{q,r}', '{3,4}', '{0,0}'), '0 refused r', 'a queue that the request can never fit is named first');
select is(pg_temp.look('{q,q}', '{3,3}', '{0,1}', array[pg_temp.pid('q')], '{0}'), '1 refused q', 'an ack exempts its own request');
select ok(not queen.queue_room_take_v1('{q,q}', '{1,3}', '{0,1}', array[pg_temp.pid('q')], '{0}'), 'also under the lock');

select pg_temp.do('a', 'begin');
select is(pg_temp.on('a', pg_temp.take('q', 2)), 'true', 'the last room is taken');
select is(pg_temp.on('a', 'select txid_current_if_assigned() is null'), 't', 'without a write, so no row gains a version');
select pg_temp.on('a', $$select pg_temp.push('q', 'other', '{b,c}')$$) \g /dev/null
select is(pg_temp.on('c', pg_temp.take('r', 3)), 'true', 'another queue does not wait');
select pg_temp.send('b', pg_temp.take('q', 1));
select ok(pg_temp.blocked('b'), 'the same queue does');
select pg_temp.do('a', 'commit');
select is(pg_temp.fetch('b'), 'false', 'and then counts what was stored');

select is((select string_agg(name, ' ' order by name) from queen.queues_limited_v2(0)), 'q r', 'workers get the list of limited queues');

insert into queen.queues (id, name, namespace, task, max_size)
select gen_random_uuid(), 'many' || n, '', '', 1 from generate_series(1, 1001) as n;
select pg_temp.do('a', 'begin');
select is(pg_temp.on('a', $$select queen.queue_room_take_v1(array_agg('many' || n), array_agg(1), array_agg(0), '{}', '{}')::text
                            from generate_series(1, 1001) as n$$), 'true', 'a request for very many queues');
select is((select count(*) from pg_locks join pids using (pid) where locktype = 'advisory'), 1::bigint, 'takes one lock, which');
select pg_temp.send('b', pg_temp.take('many7', 1));
select ok(pg_temp.blocked('b'), 'holds each of them');
select pg_temp.do('a', 'commit');
select is(pg_temp.fetch('b'), 'true', 'until it commits');

select * from finish();
