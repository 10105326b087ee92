-- A replay looks up the dead letters and copies of its own messages, with and without statistics.
begin;
\ir ../helpers.psql
select no_plan();

select queen.log_provision_v1('{q}', '{p}') \g /dev/null
update queen.log_partitions set last_offset = 100000, log_start = 100000;
select (queen.group_seek_v2(g, 'q', 'p', true, null, p_ids => '', p_offset => null)).cursors from unnest('{a,b}'::text[]) as g;

-- Copies at these offsets, each of which failed in both groups.
create function pg_temp.fail(p_from int, p_to int) returns void language sql as $$
    insert into queen.dlq_copies select (select pg_temp.pid('q')), n, n - 50000, gen_random_uuid(), gen_random_uuid() from generate_series(p_from, p_to) as n;
    insert into queen.log_dlq (id, partition_id, consumer_group, "offset", payload, error)
    select md5(g || n)::uuid, (select pg_temp.pid('q')), g, n, '1', 'x' from generate_series(p_from, p_to) as n, unnest('{a,b}'::text[]) as g $$;
create function pg_temp.rows_read(p_sql text) returns numeric language plpgsql as $$
declare
    c_count constant text := $q$select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relname like '%dlq%'$q$;
    v_before numeric;
    v_after numeric;
begin
    execute c_count into v_before;
    execute p_sql;
    execute c_count into v_after;
    return v_after - v_before;
end $$;
create function pg_temp.replay(p_offset int) returns setof text language sql as $$
    select cmp_ok(pg_temp.rows_read(format(t.statement, md5(t.letter))), '<', t.most::numeric, t.what)
    from (values
        ('one letter', 'a' || p_offset, 200, $q$select queen.dlq_move_v2(queen.segments_by_name_v1(array['q'], array['p'], '{1}', array[pg_temp.hash(%1$L)]), array['\x01'::bytea], null, false, %1$L, %1$L)$q$),
        ('its sibling', 'b' || p_offset, 200, 'select queen.dlq_read_v2(%L, null, null)'),
        ('a step', 'a' || p_offset + 1, 200, $q$select queen.dlq_step_v1(queen.segments_by_id_v1(null, '{1}',
                                                                              array[pg_temp.hash(%1$L)]), array['\x01'::bytea], '{%1$s}', 0, '{%1$s}', null, array[pg_temp.pid('q')])$q$),
        ('a plan, which counts all matches', '', 2000 + 2 * (select count(*) from queen.log_dlq),
         $q$select queen.dlq_replay_plan_v2('q', '', '', null, null, '', 100, p_cause => '', p_start_at => null, p_each => false)$q$)) as t (what, letter, most, statement) $$;

select pg_temp.fail(50001, 50010) \g /dev/null
select pg_temp.replay(50001);
select pg_temp.fail(50011, 53000) \g /dev/null
select pg_temp.replay(52001);
analyze queen.log_dlq, queen.dlq_copies;
select pg_temp.replay(52003);
select is((select count(*) from queen.dlq_receipts), 6::bigint, 'each replay took the other group''s dead letter');

select * from finish();
rollback;
