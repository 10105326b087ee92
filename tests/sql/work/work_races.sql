-- Every order in which leaving the work list can overlap with what enters it. No message may be stranded.
-- Session a sweeps; b and c are clients. A step that would wait for a lock is sent, and fetched later.
\ir ../sessions.psql
select no_plan();
select pg_temp.hurry();

-- A queue whose only partition is listed for group g, which has finished it.
create function pg_temp.finished(p_queue text) returns void language sql as $$
    select pg_temp.on('b', format('select pg_temp.push(%L, ''p'', ''{old}'')', p_queue));
    select pg_temp.on('b', format('select pg_temp.pop(%L, ''w'', p_auto => true)', p_queue)) $$;
create function pg_temp.sweep() returns void language sql as $$ select pg_temp.on('a', 'select pg_temp.upkeep()::text') $$;

-- The statement runs in b. Its begin and commit (B, b) and those of the sweep (A, a) come in the given order.
create function pg_temp.race(p_order text, p_sql text, p_group text default 'g') returns text language plpgsql as $$
declare
    c_queue constant text := md5(p_order || p_sql);
    v_waits boolean := false;
begin
    perform pg_temp.finished(c_queue);
    for i in 1 .. 4 loop
        case substr(p_order, i, 1)
        when 'A' then
            perform pg_temp.do('a', 'begin'), pg_temp.sweep();
        when 'B' then
            perform pg_temp.do('b', 'begin'), pg_temp.send('b', format(p_sql, c_queue));
            v_waits := pg_temp.blocked('b');
            perform pg_temp.fetch('b') where not v_waits;
        when 'a' then
            perform pg_temp.do('a', 'commit');
            perform pg_temp.fetch('b'), pg_temp.do('b', 'commit') where v_waits;
        when 'b' then
            perform pg_temp.do('b', 'commit') where not v_waits;
        end case;
    end loop;
    perform pg_temp.sweep();
    return pg_temp.on('c', format($q$select (queen.queue_depth_v1(%1$L, %2$L, 1, 0)::json ->> 'pending') || ' '
                                            || pg_temp.pop(%1$L, 'w', p_group => %2$L, p_auto => true)$q$, c_queue, p_group));
end $$;

select is(pg_temp.race(o, c.sql, c.consumer_group), c.delivered, c.name || ', ' || o)
from unnest('{AaBb,ABab,ABba,BAab,BAba,BbAa}'::text[]) as o,
     (values ('a push', $$select pg_temp.push(%L, 'p', '{new}')$$, 'g', '1 p:new'),
             ('a push by id', $$select count(*)::text from queen.log_allocate_v1(queen.segments_by_id_v1(queen.log_partitions_lock_v1(array[pg_temp.pid(%L)], true), '{1}', array[pg_temp.hash('new')]), '{new}', null)$$, 'g', '1 p:new'),
             ('a seek back', $$select (queen.group_seek_v2('g', %L, null, false, '1970-01-01Z', p_ids => '', p_offset => null)).cursors::text$$, 'g', '1 p:old'),
             ('a position', $$select queen.positions_apply_v1(jsonb_build_array(jsonb_build_object('queue', %L, 'partition', 'p', 'group', 'g', 'offset', 0)), p_leases => '{}')::text$$, 'g', '1 p:old'),
             ('a new group', $$select pg_temp.pop(%L, 'w', p_group => 'h', p_partition => 'none')$$, 'h', '1 p:old')) as c (name, sql, consumer_group, delivered);

-- A push that began before a registration does not see the new group. Group `first` finishes before any sweep.
select pg_temp.on('b', $$select queen.log_provision_v1(array_agg('wide'::text), array_agg('p' || n))::text from generate_series(1000, 2700) as n$$);
select pg_temp.on('b', $$select pg_temp.pop('wide', 'w', p_group => 'first')$$), pg_temp.sweep();
select pg_temp.do('b', 'begin'), pg_temp.on('b', $$select pg_temp.push('wide', 'p1600', '{unseen}')$$);
select pg_temp.on('c', $$select pg_temp.pop('wide', 'w')$$), pg_temp.sweep();
select is(pg_temp.pop('wide', 'w'), 'wait 100', 'a poll of the new group looks again while that push is open');
select pg_temp.do('b', 'commit'), pg_temp.on('b', $$select pg_temp.pop('wide', 'w', p_group => 'first', p_auto => true)$$);
select pg_temp.pop('wide', 'w', p_auto => true) as first \gset
select is(:'first' || ', ' || pg_temp.pop('wide', 'w', p_auto => true), 'wait 0, p1600:unseen', 'and finds it without a sweep');
select is(pg_temp.pop('wide', 'w'), 'nothing', 'which ends the seeding');
select pg_temp.sweep();

select pg_temp.do('c', 'begin'), pg_temp.on('c', $$select pg_temp.pop('wide', 'w', p_group => 'slow', p_mode => 'new')$$);
select pg_temp.send('b', $$select pg_temp.push('wide', 'born', '{born}') || pg_temp.push('wide', 'p1001', '{meanwhile}')$$);
select is(pg_temp.blocked('b'), false, 'no push waits for a registration in a large queue');
select pg_temp.fetch('b');
select pg_temp.on('b', format($$select pg_temp.pop('wide', 'w', 9, 9, %L, p_auto => true)$$, g)) from unnest('{first,g}'::text[]) as g;
update queen.log_partitions set last_write_at = now() - interval '1 minute' where id = pg_temp.pid('wide', 'p1001');
select pg_temp.sweep(), pg_temp.do('c', 'commit'), pg_temp.sweep();
select is(pg_temp.pop('wide', 'w', 9, 9, 'slow'), 'born:born p1001:meanwhile', 'nor does a partition come to rest during a registration');

-- The cleanup passes over a partition in which a cursor is being made.
select pg_temp.on('b', $$select queen.log_provision_v1('{old}', '{p}')::text$$);
update queen.log_partitions set created_at = now() - interval '9 days' where id = pg_temp.pid('old');
select pg_temp.do('b', 'begin'), pg_temp.on('b', $$select (queen.group_seek_v2('g', 'old', 'p', true, null, p_ids => '', p_offset => null)).cursors::text$$);
select pg_temp.send('c', 'select queen.log_partitions_cleanup_v1(9, 5)::text');
select is(pg_temp.blocked('c'), false, 'the cleanup does not wait for a seek');
select pg_temp.do('b', 'commit');
select is(pg_temp.fetch('c'), '0', 'and keeps its partition');
select is(left(pg_temp.raises($$delete from queen.log_partitions where id = pg_temp.pid('old')$$), 5), '40001',
          'a cleanup of the last release, which does not know the catalog, is repeated');

-- A write that names a partition while the cleanup retires it resumes that partition.
select pg_temp.on('b', $$select pg_temp.push('retired', 'p', '{a,b}')$$);
select pg_temp.on('b', $$select queen.queue_clear_v2('retired', 'p', '', null, p_counts => true)::text$$);
update queen.log_partitions set created_at = now() - interval '9 days', last_write_at = now() - interval '9 days' where id = pg_temp.pid('retired');
select pg_temp.pid('retired') as retired_id \gset
select pg_temp.do('b', 'begin'), pg_temp.on('b', 'select queen.log_partitions_cleanup_v1(9, 5)::text');
select pg_temp.send('c', $$select queen.log_provision_v1('{retired,retired}', '{p,other}')::text$$);
select is(pg_temp.blocked('c'), true, 'a new partition waits for the cleanup of its name');
select pg_temp.do('b', 'commit'), pg_temp.fetch('c');
select is(pg_temp.on('b', $$select pg_temp.push('retired', 'p', '{c}')$$), 'queued 2', 'and its offsets go on');
select is(pg_temp.pid('retired'), :'retired_id'::uuid, 'under the same id');

-- The floor must not rise above a row that is not committed yet.
select pg_temp.on('b', $$select (queen.queue_delete_v2(name, null, null, null, p_force => false)).existed::text from queen.queues$$);
do $$ begin while queen.log_deleted_purge_v1(1000, 1000) > 0 loop end loop; end $$;
select pg_temp.finished('slow'), pg_temp.finished('fast'), pg_temp.sweep();
select pg_temp.do('b', 'begin'), pg_temp.on('b', $$select pg_temp.push('slow', 'p', '{late}')$$);
select pg_temp.on('c', $$select pg_temp.push('fast', 'p', '{x}') || pg_temp.pop('fast', 'w', p_auto => true)$$), pg_temp.sweep();
select pg_temp.do('b', 'commit'), pg_temp.sweep();
select is(pg_temp.pop('slow', 'w'), 'p:late', 'a slow push stays above the floor');

-- No index keeps a cursor unique.
insert into queen.log_groups (queue_id, consumer_group) select id, 'twice' from queen.queues where name = 'fast';
select pg_temp.do('b', 'begin'), pg_temp.on('b', $$select (queen.group_seek_v2('twice', 'fast', null, true, null, p_ids => '', p_offset => null)).cursors::text$$);
select pg_temp.on('b', $$update queen.log_consumers set generation = 9 where consumer_group = 'twice' returning ''$$);
select pg_temp.send('c', $$select (queen.group_seek_v2('twice', 'fast', null, true, null, p_ids => '', p_offset => null)).cursors::text$$);
select ok(pg_temp.blocked('c'), 'the second maker of a cursor waits');
select pg_temp.do('b', 'commit'), pg_temp.fetch('c');
select is((select count(*) from queen.log_consumers where consumer_group = 'twice'), 1::bigint, 'and makes none');

-- No push waits for a seek or for the deletion of a group.
create function pg_temp.beside(p_sql text, p_end text, p_partition text) returns boolean language plpgsql as $$
declare v_waited boolean;
begin
    perform pg_temp.sweep(), pg_temp.do('b', 'begin'), pg_temp.on('b', p_sql);
    perform pg_temp.send('c', format($q$select pg_temp.push('fast', 'p', array[%1$L]) || pg_temp.push('fast', %1$L, '{born}')$q$, p_partition));
    v_waited := pg_temp.blocked('c');
    perform pg_temp.do('b', p_end), pg_temp.fetch('c');
    return v_waited;
end $$;
select is(pg_temp.beside($$select (queen.group_seek_v2('g', 'fast', null, false, '1970-01-01Z', p_ids => '', p_offset => null)).cursors::text$$, 'rollback', 'a'), false, 'pushes pass a seek');
select is(pg_temp.beside($$select pg_temp.delete_group('twice', null, true)::text$$, 'commit', 'b'), false, 'and a deletion');
select is((select count(*) from queen.log_consumers where consumer_group = 'twice'), 0::bigint, 'which leaves no cursor in the new partition');
select is(pg_temp.beside($$select pg_temp.delete_group('g', null, true)::text$$, 'rollback', 'c'), false, 'a deletion that fails');
select is(pg_temp.pop('fast', 'w', 99, 9), 'p:a,b,c a:born b:born c:born', 'loses nothing');

select * from finish();
