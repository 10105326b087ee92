-- The steps of a truncation: what may change between them, special groups and queues, and their cost.
\ir ../helpers.psql
select no_plan();

-- A step that gets the state of the one before, and parts as a worker would send them.
create temp table steps (queue text primary key, state text);
create function pg_temp.step(p_queue text, p_before bigint, p_options jsonb default '{}', p_step int default 1000)
returns text language plpgsql as $$
declare
    c_state constant text := coalesce((select state from steps where queue = p_queue), '');
    c_has_parts constant boolean := c_state like '%digest%';
    v_step record;
begin
    select * into v_step from queen.partition_truncate_v1(p_queue, 'p', p_before, p_options, c_state,
        case when c_has_parts then '{head}'::bytea[] end, case when c_has_parts then 'rest'::bytea end, p_step);
    delete from steps where queue = p_queue;
    insert into steps select p_queue, v_step.state where v_step.status is null;
    return concat_ws(' ', v_step.status, v_step.answer::jsonb ->> 'code', 'deleted ' || nullif(v_step.deleted, 0), 'split after ' || v_step.frames[1]);
end $$;
create function pg_temp.segments(p_queue text) returns text language sql as $$
    select string_agg(base_offset || '-' || end_offset, ' ' order by base_offset)
    from queen.log_segments where partition_id = pg_temp.pid(p_queue) $$;

select pg_temp.push('steps', 'p', array[id]) from unnest('{a,b,c}'::text[]) as id \g /dev/null
select pg_temp.push('steps', 'p', '{d,e,f}') \g /dev/null
select created_at, epoch from queen.log_segments where partition_id = pg_temp.pid('steps') and base_offset = 3 \gset
select is(array(select pg_temp.step('steps', 4, p_step => 2) from generate_series(1, 3)),
          '{deleted 2,deleted 1 split after 1,200 deleted 1}', 'whole segments go in bounded steps, and the boundary last');
select results_eq($$select base_offset, end_offset, blob, created_at, epoch from queen.log_segments where partition_id = pg_temp.pid('steps')$$,
                  format($$values (4::bigint, 5::bigint, 'rest'::bytea, %L::timestamptz, %s::bigint)$$, :'created_at', :epoch), 'the rest keeps its time and epoch');

select pg_temp.push('overtaken', 'p', '{a,b,c,d}'), pg_temp.step('overtaken', 3) \g /dev/null
select queen.partition_truncate_v1('overtaken', 'p', 1, '{}', state, '{head}', 'other rest') from steps where queue = 'overtaken' \g /dev/null
select is(pg_temp.step('overtaken', 3), 'split after 2', 'parts of a segment that another truncation has cut are ignored');
select is(pg_temp.step('overtaken', 3), '200 deleted 2', 'and the new segment is split');

-- Truncates so many single pushes that are all leased. The worker cannot read the message m7.
create function pg_temp.leased(p_count int, out steps int, out read numeric, out copies text) language plpgsql as $$
declare
    c_queue constant text := 'leased' || p_count;
    c_read constant text := $q$select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relnamespace = 'queen'::regnamespace$q$;
    v_step record;
    v_state text := '';
    v_heads bytea[];
    v_before numeric;
begin
    perform pg_temp.push(c_queue, 'p', array['m' || n]) from generate_series(1, p_count) as n;
    perform pg_temp.pop(c_queue, 'w', p_count);
    execute c_read into v_before;
    for step in 1 .. 1000 loop
        steps := step;
        select * into v_step from queen.partition_truncate_v1(c_queue, 'p', p_count, '{"force": true}', v_state, v_heads, null);
        exit when v_step.status is not null;
        v_state := v_step.state;
        v_heads := array(select 'id of ' || nullif(blob, 'm7') from unnest(v_step.blobs) as blob);
    end loop;
    execute c_read into read;
    read := read - v_before;
    select count(*) || ' copies, ' || count(*) filter (where ids_only and blob = ('id of m' || base_offset + 1)::bytea) || ' stripped'
    into copies from queen.log_old_txns where partition_id = pg_temp.pid(c_queue);
end $$;
create temp table leased as select size, l.* from unnest('{30,300}'::int[]) as size, pg_temp.leased(size) as l;
select is(steps || ' steps, ' || copies, format('2 steps, %s copies, %1$s stripped', size - 1), 'leased segments lose their payloads in one step') from leased;
select cmp_ok(read, '<', 20.0 * size, 'which reads a few rows for each') from leased;

select pg_temp.push('replaced', 'p', '{a,b}'), pg_temp.step('replaced', 1) \g /dev/null
select queen.erase_drop_v1((select id from queen.queues where name = 'replaced'), 'p'), pg_temp.push('replaced', 'p', '{a,b}') \g /dev/null
select is(pg_temp.step('replaced', 1), '409 partition_replaced', 'a later partition of the same name is not cut');

select pg_temp.push('joined', 'p', '{a,b}'), pg_temp.step('joined', 1), pg_temp.pop('joined', 'w', 1) \g /dev/null
select is(pg_temp.step('joined', 1) || ', ' || pg_temp.segments('joined'), '409 unfinished, 0-1', 'a group that subscribes between two steps stops the second');

select pg_temp.push('restored', 'p', '{a,b,c}'), pg_temp.step('restored', 1), pg_temp.step('restored', 1) \g /dev/null
select queen.log_restore_store_v1(array[pg_temp.pid('restored')], '{0}', array[pg_temp.hash('a') || pg_temp.hash('b') || pg_temp.hash('c')]) \g /dev/null
select is((select end_offset || ' ' || length(hashes) from queen.log_old_txns where partition_id = pg_temp.pid('restored')), '0 16',
          'hashes that were read before a split do not cover the rest');

select pg_temp.push('latest', 'p', '{a}'), pg_temp.pop('latest', 'w'), pg_temp.ack('latest', 'w', 'a:completed') \g /dev/null
select pg_temp.push('latest', 'p', '{b}'), pg_temp.push('latest', 'p', '{c}') \g /dev/null
update queen.consumer_groups_metadata set conflation = true where queue_id = (select id from queen.queues where name = 'latest');
select is(pg_temp.step('latest', 3) || ', ' || pg_temp.step('latest', 2), '409 unfinished, 200 deleted 2', 'a conflating group needs only the newest message');

select pg_temp.configure('spared', '{"retentionKeepLast": 2}'), pg_temp.push('spared', 'p', '{a,b}') \g /dev/null
select ok(queen.log_spare_v1(pg_temp.pid('spared'), 'infinity'), 'retention spares a partition');
select pg_temp.step('spared', 1), pg_temp.step('spared', 1) \g /dev/null
select is((select count(*) from queen.log_spared) || ' ' || pg_temp.segments('spared'), '0 1-1', 'a truncation cuts it, and returns it to the list');

create function pg_temp.reads(p_queue text, p_before bigint) returns numeric language plpgsql as $$
declare
    c_count constant text := $q$select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relnamespace = 'queen'::regnamespace$q$;
    v_before numeric;
    v_after numeric;
begin
    execute c_count into v_before;
    assert pg_temp.step(p_queue, p_before, '{"force": true}', 10) = 'deleted 10';
    execute c_count into v_after;
    return v_after - v_before;
end $$;
select pg_temp.push(queue, 'p', array['m' || n]) from (values ('short', 100), ('long', 1000)) as sizes (queue, size), generate_series(1, size) as n \g /dev/null
select pg_temp.pop(queue, 'w', 1) from unnest('{short,long}'::text[]) as queue \g /dev/null
select pg_temp.reads('short', 100), pg_temp.reads('long', 1000) \g /dev/null
select cmp_ok(pg_temp.reads('long', 1000), '<=', pg_temp.reads('short', 100) + 20, 'a step reads no more in a partition that is ten times as long');

select finish();
