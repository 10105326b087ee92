-- The feed's record of losses: deletions that the keeper finishes, its bounds, and its cost.
begin;
\ir ../helpers.psql
select no_plan();

select queen.tenant_default_v1() as tenant \gset

-- The position at which a reader that has caught up goes on.
create function pg_temp.next() returns bigint language sql as $$
    select last_position + 1 from queen.feed_step_v1(queen.tenant_default_v1()::uuid, 100000) $$;

create function pg_temp.page(p_from bigint) returns table (queue text, "position" bigint, blob bytea) language sql as $$
    select page.queue, page.position, page.blob
    from queen.feed_state_v1(queen.tenant_default_v1()::uuid) as state,
         queen.feed_page_v1(state.tenant, p_from, state.last_position, null, 10000, 1 << 30) as page $$;

-- What a page names, without a step before it.
create function pg_temp.lost(p_from bigint) returns text language sql as $$
    select coalesce(string_agg(queue, ' '), '') from pg_temp.page(p_from) where blob is null $$;

create function pg_temp.clear(p_queue text) returns void language sql as $$
    select from queen.queue_clear_v2(p_queue, '', '', null, false) $$;

create function pg_temp.cost(p_sql text) returns bigint language plpgsql as $$
declare
    c_read constant text := $q$ select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relnamespace = 'queen'::regnamespace $q$;
    v_before bigint;
    v_after bigint;
begin
    execute c_read into v_before;
    execute p_sql;
    execute c_read into v_after;
    return v_after - v_before;
end $$;

-- A deletion commits between a read's step and its page.
select pg_temp.next() as start, pg_temp.push_wide('raced', 2), pg_temp.next() as after \gset
select pg_temp.clear('raced') \g /dev/null
select is(pg_temp.lost(:start), 'raced', 'a page names a cut that no step has taken');
select is(pg_temp.lost(:after), '', 'but not after its positions');

-- These hide all messages at once, and leave the partitions to the keeper.
select pg_temp.next() as start, pg_temp.push_wide('cleared', 3), pg_temp.push_wide('deleted', 101), pg_temp.next() \gset
select queen.queue_clear_v2('cleared', '', '', null, false, p_small => 1), queen.queue_delete_v2('deleted', null, null, null, p_force => false) \g /dev/null
select is((select count(*) from queen.log_segments), 104::bigint, 'the messages of large queues are still stored');
select is(pg_temp.lost(:start), 'cleared deleted', 'a page names those queues');
select pg_temp.next() as after \gset
select is(pg_temp.lost(:start) || '/' || pg_temp.lost(:after), 'cleared deleted/', 'also after a step');

-- More cuts than a page examines.
select pg_temp.next() as start, pg_temp.push_wide('wide', 1001), pg_temp.next() \gset
select pg_temp.clear('wide') \g /dev/null
select results_eq(format('select queue, position from pg_temp.page(%s)', :start), format('values (null::text, %s::bigint)', :start - 1),
    'a page passes no position while there are too many new cuts');
select queen.feed_look_v1(:'tenant', true) \g /dev/null
select is(pg_temp.lost(:start), 'wide', 'and the next read has taken enough of them');
select is(queen.feed_purge_v1(5000) > 0 and queen.feed_purge_v1(5000) = 0, true, 'the keeper purges them');
select is((select count(*) from queen.feed_losses where queue = 'wide'), 1::bigint, 'and one row remains');

-- More queues than the record holds. An earlier transaction has deleted, and the old versions of its cuts remain.
create function pg_temp.lose(p_first int, p_last int) returns void language sql as $$
    update queen.feed_states set cuts_from = null;
    insert into queen.feed_cuts (tenant, partition_id, from_offset, before_offset, queue, namespace, writer)
    select queen.tenant_default_v1()::uuid, gen_random_uuid(), 0, 1, 'q' || n, '', '3' from generate_series(p_first, p_last) as n $$;
select pg_temp.lose(1, 10), pg_temp.next() as after \gset
select pg_temp.cost(format('select pg_temp.lost(%s)', :after)) as few \gset
select pg_temp.lose(11, 1010), pg_temp.next() as last \gset
select is((select count(*) from queen.feed_losses), 1001::bigint, 'the record keeps 1,000 queues, and one row for the others');
select alike(pg_temp.lost(:start), '%*%', 'which a page names as *');
select is(cardinality(string_to_array(pg_temp.lost(:after), ' ')), 1000, 'a later page has only the names');
select pg_temp.cost(format('select pg_temp.lost(%s)', :last)) as many \gset
select cmp_ok(:many, '<=', :few + 10, 'and a reader that has caught up reads neither them nor their cuts');

select * from finish();
rollback;
