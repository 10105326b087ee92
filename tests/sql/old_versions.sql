-- Calls do not read the old versions of partitions, cursors and the work list, which an open snapshot keeps.
\ir sessions.psql
select no_plan();
select pg_temp.hurry();
select pg_temp.do('a', 'begin isolation level repeatable read'), pg_temp.on('a', 'select 1::text');

create temp table counted as select oid from pg_class where relnamespace = 'queen'::regnamespace and relname !~ '^log_(segments|txns)';
create function pg_temp.blocks() returns numeric language sql as $$ select sum(pg_stat_get_xact_blocks_fetched(oid)) from counted $$;
create temp table costs (n int, what text, blocks numeric);
create function pg_temp.measure(p_n int, p_what text, p_sql text) returns void language plpgsql as $$
declare
    c_before constant numeric := pg_temp.blocks();
    v_done boolean;
begin
    execute p_sql into v_done using array[pg_temp.pid('q')], 'm' || p_n;
    assert v_done, p_what;
    insert into costs values (p_n, p_what, pg_temp.blocks() - c_before);
end $$;

\ir data_plane.psql

-- Other rounds only leave old versions behind, as p_churn messages would.
create procedure pg_temp.rounds(p_from int, p_to int, p_churn int) language plpgsql as $$
declare
    c_ids constant uuid[] := array[pg_temp.pid('q')];
    v_call record;
    v_end bigint;
begin
    for i in 1 .. p_churn loop
        select base_offset into v_end from queen.log_push_lease_v1(queen.segments_by_id_v1(c_ids, '{1}', array[pg_temp.hash('x')]), '{x}', null, '{g}', '{1}', '{60}', '{w}');
        perform queen.log_ack_multi_v1(c_ids, '{g}', array[v_end], '{w}', '{1}');
        commit;
    end loop;
    perform queen.log_retention_cut_v1(c_ids[1], null, 'infinity', 9999);
    for n in p_from .. p_to loop
        for v_call in select * from calls where what <> 'retention' or n % 20 = 0 order by place loop
            perform pg_temp.measure(n, v_call.what, v_call.sql);
            commit;
        end loop;
    end loop;
end $$;

select pg_temp.configure('q', '{"dedupWindowSeconds": 0}'), pg_temp.push('q', 'p', '{x}'), pg_temp.pop('q', 'w', p_auto => true);
select pg_temp.sized(20, 40) as rounds \gset
call pg_temp.rounds(1, :rounds, 100);
call pg_temp.rounds(41, 40 + :rounds, pg_temp.sized(1000, 3000));
analyze; -- few live rows in many pages make a bitmap scan look cheap
call pg_temp.rounds(81, 80 + :rounds, 0);
select cmp_ok(avg(blocks) filter (where n between s.low and s.low + 39), '<=', 1.5 * avg(blocks) filter (where n <= 40),
              what || ' costs the same after many more messages, ' || s.name)
from costs, (values (41, 'without statistics'), (81, 'with statistics')) as s (low, name) group by what, s.low, s.name;

-- A new generation enters every index, so batches must not start one at each push.
create function pg_temp.generations(p_batch int) returns bigint language plpgsql as $$
declare
    v_seen bigint[];
begin
    for i in 1 .. 130 loop
        perform pg_temp.push('b' || p_batch, 'p', array(
            select i || '-' || n from generate_series(1, p_batch) as n));
        v_seen := v_seen || generation from queen.log_partition_v1(pg_temp.pid('b' || p_batch));
    end loop;
    return count(distinct g) from unnest(v_seen) as g;
end $$;
select is(pg_temp.generations(batch), 5::bigint, 'a generation takes 32 pushes of ' || batch)
from unnest('{1,7,100}'::int[]) as batch;

create function pg_temp.cursor_generations(p_batch int) returns bigint language plpgsql as $$
declare
    c_queue constant text := 'b' || p_batch;
    c_ids constant uuid[] := array[pg_temp.pid(c_queue)];
    v_end bigint;
    v_seen bigint[];
begin
    perform pg_temp.pop(c_queue, 'w', p_batch, p_auto => true);
    for i in 1 .. 128 loop
        select batch_end into strict v_end
        from queen.log_pop_batch_v1(
            '{1}', c_ids, '{g}', array[p_batch], '{60}', '{w}', '{f}', array[c_queue]);
        perform queen.log_ack_multi_v2(c_ids, '{g}', '{w}', array[v_end], array[p_batch], '{0}');
        v_seen := v_seen || generation from queen.log_cursor_v1(c_ids[1], 'g');
    end loop;
    return count(distinct g) from unnest(v_seen) as g;
end $$;
select is(pg_temp.cursor_generations(batch), 5::bigint, 'and 32 pops and acks of ' || batch)
from unnest('{1,7,100}'::int[]) as batch;

-- One partition keeps its lease while 40,000 rows enter and leave the list.
select pg_temp.push('q', 'p', '{held}'), pg_temp.pop('q', 'w', p_lease => 3600);
select queen.log_provision_v1('{q}', '{other}');
create function pg_temp.entries() returns bigint language plpgsql as $$
declare c_before constant bigint := pg_stat_get_xact_tuples_returned('queen.log_work_pkey'::regclass);
begin
    assert pg_temp.pop('q', 'w') like 'wait %';
    return pg_stat_get_xact_tuples_returned('queen.log_work_pkey'::regclass) - c_before;
end $$;
select queen.log_work_add_v1(queue_id, id, array_fill(pg_temp.pid('q', 'other'), '{20000}')) from queen.log_groups;
select pg_temp.upkeep();
analyze queen.log_work;
select pg_temp.upkeep();
select cmp_ok(pg_temp.entries(), '<', 100::bigint, 'a pop does not read the rows that have left');

select * from finish();
