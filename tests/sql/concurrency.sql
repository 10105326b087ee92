-- What several sessions do to each other: lock order, races of creation, exactly-once under concurrency.
-- Sessions are dblink connections. Nothing is decided by a timing: a blocked session is seen in
-- pg_stat_activity, an unlocked row by locking it.
\ir sessions.psql
select no_plan();

-- Push locks partitions in id order, whatever the order of its input
select pg_temp.push('order', x, '{seed}') from unnest('{x,y}'::text[]) x \g /dev/null
create temp table ends as select min(name) filter (where first) as low, min(name) filter (where not first) as high
from (select p.name, row_number() over (order by p.id) = 1 as first from queen.log_partitions p where p.queue_id = (select id from queen.queues where name = 'order')) t;
select low, high from ends \gset
create function pg_temp.both(p_first text, p_second text, p_id text) returns text language sql as $$
    select format($q$select status::text from queen.log_push_multi_v1(queen.segments_by_name_v1('{order,order}', '{%s,%s}', '{1,1}', array[pg_temp.hash(%L), pg_temp.hash(%L)]), '{x,x}', queen.uuid_v7_v1(), false)$q$,
                  p_first, p_second, p_id, p_id) $$;
select pg_temp.do('c', 'begin') \g /dev/null
select pg_temp.on('c', format('select name from queen.log_partitions where id = %L for update', pg_temp.pid('order', :'low'))) \g /dev/null
select pg_temp.send('a', pg_temp.both(:'high', :'low', 'm1')), pg_temp.send('b', pg_temp.both(:'low', :'high', 'm2')) \g /dev/null
select ok(pg_temp.blocked('a') and pg_temp.blocked('b'), 'two pushes wait for the lowest partition');
select ok(pg_temp.free('log_partitions', format('id = %L', pg_temp.pid('order', :'high'))), 'and hold no other meanwhile');
select pg_temp.do('c', 'rollback') \g /dev/null
select is(pg_temp.fetch('a') || ', ' || pg_temp.fetch('b'), '1 1, 1 1', 'both go through');

-- Acks lock cursor rows in (partition, group) order
select pg_temp.pop('order', 'w', 100, 9), pg_temp.pop('order', 'w', 100, 9, 'h') \g /dev/null
create function pg_temp.acks(p_first text, p_second text) returns text language sql as $$
    select format($q$select ok::text from queen.log_ack_multi_v1(array[%L, %L]::uuid[], '{g,g}', '{0,0}', '{w,w}', '{1,1}')$q$, pg_temp.pid('order', p_first), pg_temp.pid('order', p_second)) $$;
select pg_temp.do('c', 'begin') \g /dev/null
select pg_temp.on('c', format('select 1::text from queen.log_consumers where partition_id = %L and consumer_group = ''g'' for update', pg_temp.pid('order', :'low'))) \g /dev/null
select pg_temp.send('a', pg_temp.acks(:'high', :'low')), pg_temp.send('b', pg_temp.acks(:'low', :'high')) \g /dev/null
select ok(pg_temp.blocked('a') and pg_temp.blocked('b'), 'two flushes wait for the lowest cursor');
select ok(pg_temp.free('log_consumers', format('partition_id = %L and consumer_group = ''g''', pg_temp.pid('order', :'high'))), 'and hold no other meanwhile');
select pg_temp.do('c', 'rollback') \g /dev/null
select is(pg_temp.fetch('a') || ', ' || pg_temp.fetch('b'), 'true true, true true', 'one commits, the other is its repeat');

-- A flush judges the row as it is after the wait
select pg_temp.push('stale', 'p', '{a,b}'), pg_temp.pop('stale', 'w1') \g /dev/null
select pg_temp.do('c', 'begin') \g /dev/null
select pg_temp.on('c', $$select pg_temp.ack('stale', 'w1', 'b:completed')$$) \g /dev/null
select pg_temp.send('a', format($$select ok || coalesce(' ' || error, '') from queen.log_ack_multi_v1(array[%L]::uuid[], '{g}', '{0}', '{w1}', '{1}')$$, pg_temp.pid('stale'))) \g /dev/null
select pg_temp.send('b', $$select pg_temp.ack('stale', 'w1', 'b:completed')$$) \g /dev/null
select ok(pg_temp.blocked('a') and pg_temp.blocked('b'), 'acks wait for the cursor');
select pg_temp.do('c', 'commit') \g /dev/null
select is(pg_temp.fetch('a'), 'false invalid or expired lease', 'the lease was released meanwhile');
select is(pg_temp.fetch('b'), 'done released repeat', 'the same ack at the same time is a repeat');

-- Pops pass over locked cursors and never wait
select pg_temp.push('skip', x, array[x]) from unnest('{x,y}'::text[]) x \g /dev/null
select pg_temp.pop('skip', 'w', 1, 1, 'reg', null, 0, true), pg_temp.age('skip', 'x', interval '1 minute') \g /dev/null
select pg_temp.pop('skip', 'w', 1, 1, 'other', null, 0, true) \g /dev/null
update queen.queues set namespace = 'skipping' where name = 'skip';
select pg_temp.do('c', 'begin') \g /dev/null
select pg_temp.on('c', $$select pg_temp.pop('skip', 'w0', 1, 1, 'new')$$) \g /dev/null
select is(pg_temp.pop('skip', 'w1', 1, 1, 'new'), 'wait 0', 'a first contact that is under way: look again while cursors are being made');
select is((select retry_after_ms from queen.log_pop_discover_v1('skipping', '', 'new', 1, 1, 0, 'w1', false, 'all', '', p_conflate => null, p_width => null, p_most_bytes => null, p_cut_bytes => null, p_chosen => null, p_retry_width => 1, p_queues => null, p_skipped => null)), 0, 'so does a pop by namespace');
select pg_temp.do('c', 'rollback') \g /dev/null
select pg_temp.on('c', $$select pg_temp.pop('skip', 'w0', 1, 1, 'g', 'nothing-there')$$) \g /dev/null
select pg_temp.do('c', 'begin') \g /dev/null
select is(pg_temp.on('c', $$select pg_temp.pop('skip', 'w0', 1, 1)$$), 'x:x', 'a claim not committed yet');
select is(pg_temp.pop('skip', 'w1', 1, 1), 'y:y', 'the next partition is taken');
select is(pg_temp.pop('skip', 'w2', 1, 1, 'g', 'x'), 'wait 20', 'locked: look again soon');
select pg_temp.do('c', 'commit') \g /dev/null
select matches(pg_temp.pop('skip', 'w2', 1, 1), '^wait 5\d\d\d\d', 'leased now');

-- So do claims of named partitions
select pg_temp.push('named', x, array[x]) from unnest('{x,y}'::text[]) x \g /dev/null
select pg_temp.pop('named', 'w', 1, 1, 'g', 'nowhere') \g /dev/null
create function pg_temp.named(p_worker text) returns text language sql as $$
    select string_agg(s.partition, ' ' order by s.partition)
    from queen.log_pop_serve_v1('{1,2}', array[pg_temp.pid('named', 'x'), pg_temp.pid('named', 'y')], '{g,g}', '{1,1}', '{0,0}',
                                array[p_worker, p_worker], '{f,f}', '{named,named}') s $$;
select pg_temp.do('c', 'begin') \g /dev/null
select is(pg_temp.on('c', $$select pg_temp.pop('named', 'w0', 1, 1, 'g', 'x')$$), 'x:x', 'a claim not committed yet');
select is(pg_temp.named('w1'), 'y', 'its partition is passed over');
select pg_temp.do('c', 'rollback') \g /dev/null
select is(pg_temp.named('w2'), 'x', 'it was in vain: there again');

-- Registration and the birth of a partition: neither misses the other
select pg_temp.do('c', 'begin') \g /dev/null
select is(pg_temp.on('c', $$select pg_temp.push('race', 'p1', '{a}')$$), 'queued 0', 'a partition is being born');
select pg_temp.do('c', 'commit') \g /dev/null
select pg_temp.do('c', 'begin') \g /dev/null
select is(pg_temp.on('c', $$select pg_temp.push('race', 'p2', '{b}')$$), 'queued 0', 'a second one, in a queue that exists');
select pg_temp.send('a', $$select pg_temp.pop('race', 'w', 9, 9)$$) \g /dev/null
select ok(pg_temp.blocked('a'), 'a first pop waits for it');
select pg_temp.do('c', 'commit') \g /dev/null
select is(pg_temp.fetch('a'), 'p1:a p2:b', 'and sees it');
select pg_temp.do('c', 'begin') \g /dev/null
select is(pg_temp.on('c', $$select pg_temp.pop('race', 'w', 1, 1, 'late', null, 0, false, 'new')$$), 'nothing', 'a group registers');
select pg_temp.send('a', $$select pg_temp.push('race', 'p3', '{c}')$$), pg_temp.send('b', $$select pg_temp.push('race', 'p1', '{d}')$$) \g /dev/null
select ok(pg_temp.blocked('a'), 'the birth of a partition waits for it');
select is(pg_temp.fetch('b'), 'queued 1', 'a push to an old partition does not');
select pg_temp.do('c', 'commit') \g /dev/null
select is(pg_temp.fetch('a'), 'queued 0', 'born');
select is((select committed from queen.log_consumers where partition_id = pg_temp.pid('race', 'p3') and consumer_group = 'late'), -1::bigint, 'with the cursor row of the group');

-- Two pushes that create the same names
select pg_temp.do('c', 'begin') \g /dev/null
select pg_temp.on('c', $$select pg_temp.push('fresh', 'p', '{a}')$$) \g /dev/null
select pg_temp.send('a', $$select pg_temp.push('fresh', 'p', '{a}')$$) \g /dev/null
select ok(pg_temp.blocked('a'), 'waits for the first');
select pg_temp.do('c', 'commit') \g /dev/null
select is(pg_temp.fetch('a'), 'duplicate 0@0', 'and sees what it stored');

-- A retry that overtakes its first try waits for its outcome
select pg_temp.do('c', 'begin') \g /dev/null
select pg_temp.on('c', $$select pg_temp.push('fresh', 'p', '{b,c}', -1, '00000000-0000-0000-0000-0000000000aa')$$) \g /dev/null
select pg_temp.send('a', $$select pg_temp.push('fresh', 'p', '{b,c}', -1, '00000000-0000-0000-0000-0000000000aa', true)$$) \g /dev/null
select ok(pg_temp.blocked('a'), 'the retry waits');
select pg_temp.do('c', 'commit') \g /dev/null
select is(pg_temp.fetch('a'), 'queued 1', 'and is answered as the first');
select is((select last_offset from queen.log_partitions where id = pg_temp.pid('fresh')), 2::bigint, 'stored once');

-- Deletion against a push: the push does not fall into the void
select pg_temp.do('c', 'begin') \g /dev/null
select pg_temp.on('c', $$select (queen.queue_delete_v2('fresh', null, null, null, p_force => false)).existed::text$$) \g /dev/null
select pg_temp.send('a', $$select pg_temp.push('fresh', 'p', '{x}')$$), pg_temp.send('b', $$select pg_temp.push('fresh', 'new', '{x}')$$) \g /dev/null
select ok(pg_temp.blocked('a') and pg_temp.blocked('b'), 'both wait');
select pg_temp.do('c', 'commit') \g /dev/null
select matches(pg_temp.fetch('a'), 'deleted meanwhile', 'the queue went away: to be tried again');
select matches(pg_temp.fetch('b'), 'deleted meanwhile|queued 0', 'also when the partition was new');
select matches(pg_temp.push('fresh', 'p', '{x}'), 'queued 0', 'again');

-- Edits of one queue serialise
select (queen.configure_v2('edit', '{}', false)).answer \g /dev/null
select pg_temp.do('c', 'begin') \g /dev/null
select pg_temp.on('c', $$select (queen.configure_v2('edit', '{"options":{"ttl":1}}', false)).answer::text$$) \g /dev/null
select pg_temp.send('a', $$select ((queen.configure_v2('edit', '{"options":{"priority":2}}', false)).answer -> 'options' -> 'ttl')::text$$) \g /dev/null
select ok(pg_temp.blocked('a'), 'the second edit waits');
select pg_temp.do('c', 'commit') \g /dev/null
select is(pg_temp.fetch('a'), '1', 'and keeps what the first set');

-- Load: three sessions push to the same partitions in changing orders, half of the ids the same.
-- (A loop of small transactions: one statement would be one.)
select pg_temp.sized(50, 150) as rounds \gset
create function pg_temp.loop(p_session int, p_rounds int) returns text language sql as $f$
    select format($q$do $d$ declare v_parts text[]; r record; begin
        for i in 1 .. %2$s loop
            select array_agg('p' || k order by md5(%1$s || '/' || i || '/' || k)) into v_parts from generate_series(1, 3) k;
            for r in select p.ordinal, p.status from queen.log_push_multi_v1(queen.segments_by_name_v1('{load,load,load}', v_parts, '{2,2,2}',
                array(select pg_temp.hash('s' || i) || pg_temp.hash('%1$s/' || i) from generate_series(1, 3))), '{x,x,x}', queen.uuid_v7_v1(), false) as p
                where p.status = 2 loop
                perform queen.log_push_multi_v1(queen.segments_by_name_v1('{load}', array[v_parts[r.ordinal]], '{1}', array[pg_temp.hash('%1$s/' || i)]), '{x}', queen.uuid_v7_v1(), false);
            end loop;
            commit;
        end loop;
    end $d$$q$, p_session, p_rounds) $f$;
select dblink_send_query(n, pg_temp.loop(i::int, :rounds)) from unnest('{a,b,c}'::text[]) with ordinality as t (n, i) \g /dev/null
select is(r.status, 'DO', 'session ' || n || ' without deadlock') from unnest('{a,b,c}'::text[]) n, lateral dblink_get_result(n) as r (status text);
select count(*) from unnest('{a,b,c}'::text[]) n, lateral dblink_get_result(n) as r (status text) \g /dev/null
select is(pg_temp.rows($$select p.name, p.last_offset from queen.log_partitions p where p.queue_id = (select id from queen.queues where name = 'load') order by 1$$),
          format('(p1,%1$s) (p2,%1$s) (p3,%1$s)', 4 * :rounds - 1), 'each partition has each id once: one shared and three own in each round');
select is((select count(*) from (select s.*, lag(s.end_offset, 1, -1::bigint) over w as before, lag(s.created_at) over w as earlier from queen.log_segments s
           join queen.log_partitions p on p.id = s.partition_id where p.queue_id = (select id from queen.queues where name = 'load')
           window w as (partition by s.partition_id order by s.base_offset)) t
           where t.base_offset <> t.before + 1 or t.created_at < t.earlier), 0::bigint, 'offsets are gapless, created_at never goes back');

-- A look that makes missing cursors again, while their group is deleted with its subscription
select pg_temp.push('again', 'p', '{old}'), pg_temp.pop('again', 'w', 1, 1, 'gone', null, 0, false, 'new') \g /dev/null
select is(cursors::int, 1, 'the cursor is gone, the subscription stays') from pg_temp.delete_group('gone', 'again', false);
select pg_temp.do('c', 'begin') \g /dev/null
select is(pg_temp.on('c', $$select subscriptions::text from pg_temp.delete_group('gone', 'again', true)$$), '1', 'the subscription is deleted, not committed');
select pg_temp.on('a', $$select next_ms::text from queen.log_pop_ready_v1('{again}', '{gone}', 1, p_after => null)$$) \g /dev/null
select pg_temp.do('c', 'commit') \g /dev/null
select is(pg_temp.pop('again', 'w', 1, 1, 'gone'), 'p:old', 'the next pop is a first contact');

-- Three consumers drain the queue: every message goes to one of them
create temp table sessions as select n, i from unnest('{a,b,c}'::text[]) with ordinality as t (n, i);
select dblink_exec(n, 'create temp table got (partition_id uuid, first bigint, last bigint)') from sessions \g /dev/null
create function pg_temp.drain(p_session int) returns text language sql as $f$
    select format($q$do $d$ declare v_empty int := 0; r record; v_got boolean; begin
        while v_empty < 3 loop
            v_got := false;
            for r in select * from queen.log_pop_multi_v1('{load,load}', '{null,null}', '{drain,drain}', '{3,7}', '{1,2}', '{60,60}', array['%1$s', '%1$s'], '{f,t}', '{all,all}', '{"",""}') where partition_id is not null loop
                insert into got values (r.partition_id, r.base_offset + r.start_idx, r.base_offset + r.start_idx + r.take - 1);
                v_got := true;
                if r.claim = 1 then
                    perform queen.log_ack_multi_v1(array[r.partition_id], array['drain'], array[r.batch_end], array['%1$s'], array[1]);
                end if;
            end loop;
            commit;
            v_empty := case when v_got then 0 else v_empty + 1 end;
        end loop;
    end $d$$q$, p_session) $f$;
select dblink_send_query(n, pg_temp.drain(i::int)) from sessions \g /dev/null
select is(r.status, 'DO', 'consumer ' || n || ' without deadlock') from sessions, lateral dblink_get_result(n) as r (status text);
select count(*) from sessions, lateral dblink_get_result(n) as r (status text) \g /dev/null
create temp table got as select n, t.* from sessions, dblink(n, 'select * from got') as t (partition_id uuid, first bigint, last bigint);
select is((select count(*) || ' ' || count(distinct (partition_id, o)) from got, generate_series(first, last) o),
          format('%1$s %1$s', 12 * :rounds), 'each message once');
select is((select string_agg(distinct c.committed::text, ' ') from queen.log_consumers c where c.consumer_group = 'drain'), (4 * :rounds - 1)::text, 'all consumed');

-- An owner gets one permit of a semaphore, whatever happens while its other request is uncommitted.
create function pg_temp.permit(p_op text, p_name text, p_owner text, p_token bigint default null) returns text language sql as $$
    select format('select queen.locks_call_v2(%L)', jsonb_build_array(jsonb_build_object(
        'op', p_op, 'name', p_name, 'owner', p_owner, 'limit', 2, 'ttlSeconds', 600, 'slot', 1, 'token', p_token))) $$;
select pg_temp.on('c', pg_temp.permit('acquire', 'freed', 'other')), pg_temp.do('a', 'begin'),
       pg_temp.on('a', pg_temp.permit('acquire', 'freed', 'me')) \g /dev/null
delete from queen.kv where key = 'freed#0';
select pg_temp.send('b', pg_temp.permit('acquire', 'freed', 'me')), pg_temp.blocked('b'), pg_temp.do('a', 'commit') \g /dev/null
select matches(pg_temp.fetch('b'), '"slot":1.*"already":true', 'a lower slot is freed between two acquires');

update queen.kv set key = 'ending#1', expires_at = clock_timestamp() + interval '0.5 s' where key = 'freed#1' returning version \gset
select pg_temp.do('a', 'begin'), pg_temp.on('a', pg_temp.permit('renew', 'ending', 'me', :version)), pg_sleep(0.5), -- outlasts the permit
       pg_temp.send('b', pg_temp.permit('acquire', 'ending', 'me')), pg_temp.blocked('b'), pg_temp.do('a', 'commit'),
       pg_temp.fetch('b') \g /dev/null
select is((select count(*) from queen.lock_permits_v1('queen-locks', 'ending', now())), 1::bigint, 'the permit expires during its renewal');

select dblink_disconnect(n) from sessions \g /dev/null
select (queen.queue_delete_v2(name, null, null, null, p_force => false)).existed from queen.queues \g /dev/null
select * from finish();
