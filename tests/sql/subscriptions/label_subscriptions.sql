-- What subscriptions by labels cost, and that they go with their tenant.
begin;
\ir ../helpers.psql
select no_plan();
set constraints all immediate;

create function pg_temp.subscribe_others(p_from int, p_to int) returns void language sql as $$
    select queen.label_subscribe_v1(labels.namespace, labels.task, 'g' || n, 'new', '')
    from generate_series(p_from, p_to) as n,
         lateral (values ('other' || n, ''), ('', 'other' || n), ('n', 'other' || n))
             as labels (namespace, task) $$;
-- The rows of a table that a statement reads.
create function pg_temp.reads(p_sql text, p_table name default 'label_subscriptions')
returns bigint language plpgsql as $$
declare
    c_count constant text := $q$select seq_tup_read + idx_tup_fetch from pg_stat_xact_user_tables
                                where relname = $1$q$;
    v_before bigint;
    v_after bigint;
begin
    execute c_count into v_before using p_table;
    execute p_sql;
    execute c_count into v_after using p_table;
    return v_after - v_before;
end $$;
create function pg_temp.costs(p_queue text) returns bigint[] language sql as $$
    select array[
        pg_temp.reads(format($q$select pg_temp.push(%L, 'p', '{a}')$q$, p_queue)),
        pg_temp.reads(format($q$select pg_temp.push(%L, 'later', '{b}')$q$, p_queue)),
        pg_temp.reads($q$select queen.log_pop_discover_v1('n', '', 'g', 1, 1, 60, 'w', true, 'new', '', p_conflate => null, p_width => null, p_most_bytes => null, p_cut_bytes => null, p_chosen => null, p_retry_width => 1, p_queues => null, p_skipped => null)$q$),
        pg_temp.reads($q$select pg_temp.delete_group('nobody', null, true)$q$)] $$;

select queen.label_subscribe_v1('n', '', 'g', 'new', ''), pg_temp.subscribe_others(1, 2) \g /dev/null
select is(pg_temp.costs('n.few'), '{2,0,1,0}', 'only a new queue and a pop by labels read a subscription');
select pg_temp.subscribe_others(3, 300) \g /dev/null
select is(pg_temp.costs('n.many'), '{2,0,1,0}', 'and none of other labels');

-- The session has made its plans while the tables were empty.
create function pg_temp.groups_read(p_queue text) returns bigint language sql as $$
    select pg_temp.reads(format('select queen.log_queue_create_v1(array[%L])', p_queue),
                         'log_groups') $$;
select pg_temp.groups_read('n.early') as early \gset
select queen.log_queue_create_v1(array(select 'n.' || generate_series(1, 50))) \g /dev/null
select is(pg_temp.groups_read('n.late'), :early::bigint, 'a new queue reads no group of another');

select pg_temp.hurry();
create function pg_temp.size_beside(p_behind int) returns bigint language plpgsql as $$
declare
    c_queue constant text := 'limited.' || p_behind;
    v_id uuid;
begin
    perform pg_temp.configure(c_queue, '{"maxSize": 5}'), pg_temp.push_wide(c_queue, p_behind);
    while pg_temp.pop(c_queue, 'w', 1000, 1000, p_auto => true) like '%:%' loop end loop;
    perform pg_temp.upkeep(), pg_temp.push(c_queue, 'p', '{a,b}');
    v_id := (select id from queen.queues where name = c_queue);
    assert queen.group_is_absent_v1(v_id, 'away');
    return pg_temp.reads(format('do $do$ begin assert queen.queue_size_v1(%L, 0) = 2; end $do$', v_id), 'log_partitions');
end $$;
select queen.label_subscribe_v1('limited', '', 'away', 'all', '') \g /dev/null
select cmp_ok(pg_temp.size_beside(100), '<=', pg_temp.size_beside(3), 'maxSize does not read the backlog of an absent group');

savepoint lag;
delete from queen.queues where name <> 'limited.3';
select queen.queue_metrics_rollup_v1(0) \g /dev/null
select is(array[queen.overview_v1()::jsonb -> 'lag' -> 'offset', queen.scope_lag_v1() -> 'offset'],
          array_fill('{"avg": 2, "median": 2, "min": 2, "max": 2}'::jsonb, '{2}'), 'the lag of the overview leaves it out');
rollback to lag;

\set gone 11111111-1111-4111-8111-111111111111
select set_config('queen.scope', :'gone', true) \g /dev/null
select ok(queen.label_subscribe_v1('n', '', 'g', 'new', ''), 'another tenant has its own subscription');
select queen.tenant_delete_step_v2(:'gone') \g /dev/null
select is(array(select distinct tenant from queen.label_subscriptions), array[queen.tenant_default_v1()],
          'which is deleted with it');

select * from finish();
rollback;
