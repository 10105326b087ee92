-- The feed's numbering: its order with odd stamps, a history in many steps, and what a step and a page cost.
begin;
\ir ../helpers.psql
select no_plan();

create function pg_temp.tenant(p_number int) returns uuid language sql as $$ select lpad(p_number::text, 32, '0')::uuid $$;
create function pg_temp.queue(p_tenant int) returns text language sql as $$ select queen.name_stored_v1(pg_temp.tenant(p_tenant)::text, 'q') $$;

-- One request, with a message for each partition. p_stamps replaces their times, in seconds after an hour ago.
create function pg_temp.write(p_tenant int, p_partitions text[], p_stamps int[] default null) returns void language plpgsql as $$
declare
    c_id constant uuid := gen_random_uuid();
    c_count constant int := cardinality(p_partitions);
    v_pushed record;
begin
    for v_pushed in
        select * from queen.log_push_multi_v1(queen.segments_by_name_v1(array_fill(pg_temp.queue(p_tenant), array[c_count]), p_partitions, array_fill(1, array[c_count]),
            array_fill(uuid_send(c_id), array[c_count])), array_fill('x'::bytea, array[c_count]), c_id, false)
    loop
        update queen.log_segments set created_at = now() - interval '1 hour' + p_stamps[v_pushed.ordinal] * interval '1 s'
        where partition_id = v_pushed.partition_id and base_offset = v_pushed.base_offset and p_stamps is not null;
    end loop;
end $$;

create function pg_temp.catch_up(p_tenant int, p_rows int) returns int language plpgsql as $$
begin
    for step in 1 .. 200 loop
        if not (queen.feed_step_v1(pg_temp.tenant(p_tenant), p_rows)).is_behind then
            return step;
        end if;
    end loop;
end $$;

-- 'a0,b0 a1': the positions, each with its partitions and offsets.
create function pg_temp.feed(p_tenant int) returns text language sql as $$
    select string_agg(segments, ' ' order by position)
    from (select position, string_agg(k.name || end_offset, ',' order by place) as segments
          from queen.feed_entries e join queen.log_catalog k on k.id = e.partition_id
          where tenant = pg_temp.tenant(p_tenant) group by position) as positions $$;

-- The second request has a later stamp in b, as after a step of the clock. The third follows it in a, with an earlier one.
select pg_temp.write(2, '{c}', '{1}'), pg_temp.write(2, '{a,b}', '{2,5}'), pg_temp.write(2, '{a}', '{3}'),
       pg_temp.write(2, '{c}', '{6}'), pg_temp.write(2, '{c}', '{6}'), pg_temp.catch_up(2, 100) \g /dev/null
select is(pg_temp.feed(2), 'c0 a0,a1,b0 c1,c2', 'a request has one position, and partitions keep their order');
select pg_temp.write(2, '{d}', '{0}'), pg_temp.catch_up(2, 100) \g /dev/null
select is((select count(distinct ts) from queen.feed_entries where ts > now()), 1::bigint, 'an old stamp gets a time after the resolved one');

-- The same history, numbered at once and in small steps.
select setseed(0.5) \g /dev/null
create temp table history as
select n, array(select distinct 'p' || floor(random() ^ 3 * 40) || '_' from generate_series(0, n % 3)) as partitions from generate_series(1, 150) as n;
select pg_temp.write(tenant, partitions, array_fill(n, '{3}')) from (select * from history order by n) as h, unnest('{3,4}'::int[]) as tenant \g /dev/null
select is(pg_temp.catch_up(3, 1000), 1, 'a short history takes one step');
select cmp_ok(pg_temp.catch_up(4, 10), '>', 20, 'a long one takes many');
select is(pg_temp.feed(4), pg_temp.feed(3), 'and gets the same positions');
select is((select count(distinct position) from queen.feed_entries where tenant = pg_temp.tenant(4)), 150::bigint, 'one for each request');
select is((select count(*) from queen.feed_backlog), 0::bigint, 'and leaves no backlog');

-- They were written long before the next step.
select pg_temp.write(4, array['new' || n], array[1000 + n]) from generate_series(1, 30) as n \g /dev/null
update queen.log_partitions set (last_write_at, last_created_at) = (select created_at, created_at from queen.log_segments where partition_id = id)
where name like 'new%';
update queen.feed_states set written_from = now() - interval '1 hour' where tenant = pg_temp.tenant(4);
select pg_temp.catch_up(4, 2) \g /dev/null
select is((select count(distinct position) from queen.feed_entries where tenant = pg_temp.tenant(4)), 180::bigint, 'more changed partitions than a step takes are all found');

-- The clock had shown a later time at the last step.
update queen.feed_states set written_from = now() + interval '1 hour' where tenant = pg_temp.tenant(2);
select queen.clock_step_record_v1(now() + interval '1 hour', now()), pg_temp.write(2, '{e}'), pg_temp.catch_up(2, 100) \g /dev/null
select alike(pg_temp.feed(2), '% e0', 'a write after a step of the clock is found');
delete from queen.clock_steps;

-- Logical replication copies the state, but not the mark that it has from the old server's clock.
savepoint copied;
update queen.feed_states set written_from = '2100-01-01' where tenant = pg_temp.tenant(2);
select needed as mark from queen.sequences_needed_v1(null) where sequence = 'queen.safe_time_mark'::regclass \gset
rollback to copied;
select is(to_timestamp(:mark / 1e6), '2100-01-01', 'a repair of the sequences raises the mark to it');

-- The keeper.
update queen.feed_states set stepped_at = now() - interval '1 hour', written_from = now();
select is(queen.feeds_step_v1(0, 60000), 0::bigint, 'the keeper takes no step without room');
select is(queen.feeds_step_v1(100, 60000), 3::bigint, 'otherwise one call takes a step of many feeds');
update queen.feed_states set stepped_at = now() - interval '1 hour', written_from = clock_timestamp() + interval '2 s';
select is(queen.feeds_step_v1(100, 60000), 0::bigint, 'and none while nothing is written');

-- Costs, with ten times as many partitions and segments.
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

create function pg_temp.costs(p_tenant int, p_size int, out step bigint, out page bigint, out history_step bigint,
    out page_since bigint, out reader_check bigint) language plpgsql as $$
declare
    c_step constant text := format('select queen.feed_step_v1(%L, 20)', pg_temp.tenant(p_tenant));
    c_page constant text := 'select count(*) from queen.feed_page_v1(%L, %s, %s, row(null, null, null, %L, null, null, null), 10, 9999)';
    v_last bigint;
    v_entry queen.feed_entries;
begin
    -- Pushes would count as recent writes.
    with queue as (insert into queen.queues (name) values (pg_temp.queue(p_tenant)) returning id),
         catalog as (insert into queen.log_catalog (queue_id, name) select id, 'p' || n from queue, generate_series(1, p_size) as n returning *),
         part as (insert into queen.log_partitions (id, queue_id, name, last_offset) select id, queue_id, name, 2 from catalog returning *)
    insert into queen.log_segments (partition_id, base_offset, end_offset, created_at, blob)
    select id, n, n, now() - interval '1 day' + (n * p_size + substr(name, 2)::int) * interval '1 s', 'x' from part, generate_series(0, 2) as n;
    while (select walk_queue_id is null from queen.feed_state_v1(pg_temp.tenant(p_tenant))) is not true loop
        execute c_step;
    end loop;
    history_step := pg_temp.cost(c_step);
    perform pg_temp.catch_up(p_tenant, 1000), pg_temp.write(p_tenant, '{p1,p2}');
    step := pg_temp.cost(c_step);
    perform set_config('queen.scope', pg_temp.tenant(p_tenant)::text, true);
    select last_position into v_last from queen.feed_state_v1(pg_temp.tenant(p_tenant));
    select * into v_entry from queen.feed_entries where tenant = pg_temp.tenant(p_tenant) order by position offset p_size limit 1;
    page := pg_temp.cost(format(c_page, v_entry.tenant, v_entry.position, v_last, null));
    page_since := pg_temp.cost(format(c_page, v_entry.tenant, 1, v_last, v_entry.ts));
    reader_check := pg_temp.cost(format('select queen.feed_reader_check_v1(%L, %s, %s, %L)', v_entry.tenant, v_last, v_last, v_entry.ts));
    perform set_config('queen.scope', '', true);
end $$;

-- As after a vacuum that followed the deletion of all partitions.
update pg_class set relpages = 100, relallvisible = 100, reltuples = 0 where relname ~ '^(log_catalog|log_partitions|log_segments|feed_)';
create temp table small as select * from pg_temp.costs(5, 60);
create temp table large as select * from pg_temp.costs(6, 600);
select diag(small::text || large::text) from small, large;
select cmp_ok(large.step, '<=', small.step + 10, 'a step costs the same') from small, large;
select cmp_ok(large.page, '<=', small.page + 10, 'so does a page') from small, large;
select cmp_ok(large.page_since, '<=', small.page_since + 10, 'and one that starts at a time') from small, large;
select cmp_ok(large.reader_check, '<=', small.reader_check + 10, 'and the check of a reader') from small, large;
select cmp_ok(large.history_step, '<=', small.history_step + 30, 'and a step through the history') from small, large;
select pg_temp.write(tenant, array['p' || n]) from generate_series(1, 30) as n, unnest('{5,6}'::int[]) as tenant \g /dev/null
select is(pg_temp.catch_up(6, 2), pg_temp.catch_up(5, 2), 'and so do writes to more partitions than a step takes');

-- The entries that a filter passes over cost no look-up each.
create function pg_temp.lookups(p_tenant int, p_queues text[], p_partitions text[]) returns bigint language plpgsql as $$
declare
    c_scans constant text := $q$ select sum(pg_stat_get_xact_numscans(oid)) from pg_class where relname ~ '^(queues|log_partitions|log_catalog)' $q$;
    v_before bigint;
    v_after bigint;
begin
    perform set_config('queen.scope', pg_temp.tenant(p_tenant)::text, true);
    execute c_scans into v_before;
    perform from queen.feed_state_v1(pg_temp.tenant(p_tenant)) as state,
        queen.feed_page_v1(state.tenant, 1, state.last_position, row(p_queues, null, p_partitions, null, null, null, null), 1000, 9999);
    execute c_scans into v_after;
    return v_after - v_before;
end $$;
select cmp_ok(pg_temp.lookups(6, queues, partitions), '<=', pg_temp.lookups(5, queues, partitions) + 40, what || ' takes a few look-ups for each chunk')
from (values ('{rare}'::text[], null::text[], 'a page of another queue'), (null, '{p1}', 'a page of one partition')) as filter (queues, partitions, what);

select * from finish();
rollback;
