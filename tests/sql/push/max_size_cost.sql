-- The check of maxSize reads as many rows beside many lagging partitions as beside few.
\ir ../helpers.psql
select no_plan();

create function pg_temp.reads(p_call text, p_queue text) returns numeric language plpgsql as $$
declare
    c_read constant text := $q$select sum(pg_stat_get_xact_tuples_fetched(oid)) + sum(pg_stat_get_xact_tuples_returned(oid)) filter (where relkind = 'r')
                               from pg_class where relnamespace = 'queen'::regnamespace$q$;
    v_before numeric;
    v_after numeric;
    v_right boolean;
begin
    execute c_read into v_before;
    execute p_call into v_right using p_queue;
    execute c_read into v_after;
    return case when v_right then v_after - v_before end;
end $$;
create function pg_temp.is_flat(p_what text, p_call text, p_kind text) returns text language sql as $$
    select cmp_ok(pg_temp.reads(p_call, p_kind || '.1000'), '<=', pg_temp.reads(p_call, p_kind || '.250') + 10, p_kind || ': ' || p_what) $$;
create function pg_temp.id(p_queue text) returns uuid language sql as $$ select id from queen.queues where name = p_queue $$;
create function pg_temp.limit_to(p_queue text, p_size int) returns void language sql as $$
    select pg_temp.configure(p_queue, jsonb_build_object('maxSize', p_size)) $$;
-- A whole request, and a segment for a known partition.
create function pg_temp.whole(p_queue text, p_partition text default 'p1001') returns boolean language sql as $$
    select case when queen.queue_room_take_v1(array[p_queue], '{1}', '{0}', '{}', '{}')
                then pg_temp.push(p_queue, p_partition, array[gen_random_uuid()::text]) like 'queued%' else false end $$;
create function pg_temp.known(p_queue text) returns boolean language sql as $$
    select count(*) = 1 from queen.log_partition_v1(pg_temp.pid(p_queue, 'p1002')) as p,
        queen.log_allocate_v1(pg_temp.with_vouch(queen.segments_by_id_v1(array[p.id], '{1}', array[uuid_send(gen_random_uuid())]), '{0}',
                              array[p.last_offset], array[p.last_created_at], array[p.last_created_at]), '{x}', gen_random_uuid(), p_limited => true) $$;
create function pg_temp.refused(p_queue text) returns boolean language sql as $$
    select count(*) = 1 from queen.queue_room_look_v1(array[p_queue], '{1}', '{0}', '{}', '{}') $$;
create function pg_temp.timer(p_queue text) returns void language sql as $$
    select from queen.log_timers_store_v1(queen.segments_by_name_v1(array[p_queue], '{p1003}', '{1}', array[uuid_send(gen_random_uuid())]), '{x}') $$;
create function pg_temp.pass(p_time interval) returns void language sql as $$
    update queen.queue_sizes set counted_at = counted_at - p_time, shared_until = shared_until - p_time,
                                 expires_at = expires_at - p_time $$;
-- How long the last count refuses, if it was stored a moment after it was made.
create function pg_temp.refuses_ms(p_queue text) returns numeric language sql as $$
    select extract(epoch from shared_until - counted_at) * 1000 from queen.queue_size_stored_v1(pg_temp.id(p_queue)) $$;

set enable_seqscan = off;
create temp table cases as
select kind, size, kind || '.' || size as queue from unnest('{groups,source,absent}'::text[]) as kind, unnest('{250,1000}'::int[]) as size;
select queen.label_subscribe_v1('absent', '', 'away', 'all', '') \g /dev/null
select pg_temp.limit_to(queue, 100000) from cases \g /dev/null
select pg_temp.pop(queue, 'w'), case when kind = 'groups' then pg_temp.pop(queue, 'w', p_group => 'second') end from cases \g /dev/null
select queen.configure_v2('reader of ' || queue, jsonb_build_object('options', jsonb_build_object('from', array[queue])), false, p_checked => true)
from cases where kind = 'source' \g /dev/null
select pg_temp.push_wide(queue, size) from cases \g /dev/null
select pg_temp.upkeep() \g /dev/null
select ok(bool_and(queen.group_is_absent_v1(pg_temp.id(queue), 'away')), 'two queues have an absent group') from cases where kind = 'absent';
create temp view kinds as select distinct kind from cases order by 1;

select ok(bool_and(pg_temp.whole(queue)), 'the first push counts') from cases;
select pg_temp.is_flat('a whole request', 'select pg_temp.whole($1)', kind) from kinds;
select pg_temp.is_flat('a known partition', 'select pg_temp.known($1)', kind) from kinds;
select pg_temp.pass('10 minutes') \g /dev/null
select pg_temp.is_flat('a push after a pause', 'select pg_temp.known($1)', kind) from kinds;
select pg_temp.timer(queue), pg_temp.whole(queue, 'new'), pg_temp.pop(queue, 'w', 1, p_partition => 'new', p_auto => true) from cases \g /dev/null
select pg_temp.is_flat('a push after a timer, a new partition and a pop', 'select pg_temp.known($1)', kind) from kinds;

-- Each commit leaves an addition.
\o /dev/null
select $$select pg_temp.known('groups.250')$$ from generate_series(1, 30) \gexec
select $$select pg_temp.timer('source.250')$$ from generate_series(1, 100) \gexec
\o
select cmp_ok(count(*), '<=', 8::bigint, 'pushes sum the additions') from queen.queue_additions where queue_id = pg_temp.id('groups.250');
vacuum analyze queen.queue_additions;
begin; -- keeps the deleted rows, as an old snapshot does
set local plan_cache_mode = force_generic_plan;
set local enable_bitmapscan = off;
select queen.queue_size_store_v1(row(stored.*), pg_current_snapshot(), '{}') from queen.queue_size_stored_v1(pg_temp.id('groups.250')) as stored \g /dev/null
insert into queen.queue_additions select pg_temp.id('groups.250'), n::text::xid8, 1 from generate_series(3, 302) as n;
delete from queen.queue_additions where writer <= '302';
select pg_stat_get_xact_tuples_returned('queen.queue_additions_pkey'::regclass) as entries \gset
select queen.queue_size_store_v1(row(stored.*), pg_current_snapshot(), '{1,2}') from queen.queue_size_stored_v1(pg_temp.id('groups.250')) as stored \g /dev/null
select pg_stat_get_xact_tuples_returned('queen.queue_additions_pkey'::regclass) - :entries as entries \gset
rollback;
select cmp_ok(:entries, '<=', 10, 'which passes no deleted ones');
select queen.queue_metrics_rollup_v1(0) \g /dev/null
select is(count(*), 0::bigint, 'and the keeper sums those of timers') from queen.queue_additions where queue_id = pg_temp.id('source.250');
select is(queen.queue_size_v1(pg_temp.id('source.250'), 100000), 250 + 7 + 100::bigint, 'and loses none');

select pg_temp.limit_to(queue, size) from cases \g /dev/null
update queen.queue_sizes set shared_until = '-infinity';
select ok(bool_and(pg_temp.refused(queue)), 'the first refusal counts') from cases;
select cmp_ok(pg_temp.refuses_ms('groups.1000'), '<=', 201.0, 'that count refuses for a fifth of a second');
select pg_temp.pass('1 minute') \g /dev/null
select ok(pg_temp.refused('groups.1000'), 'a later count finds nothing consumed');
select cmp_ok(pg_temp.refuses_ms('groups.1000'), '<=', 201.0, 'and refuses no longer');
update queen.queue_sizes set shared_until = 'infinity';
select pg_temp.is_flat('a refused look', 'select pg_temp.refused($1)', kind) from kinds;
select pg_temp.is_flat('a refused request', 'select not pg_temp.whole($1)', kind) from kinds;
select pg_temp.is_flat('a refused segment', 'select not pg_temp.known($1)', kind) from kinds;

update queen.queue_sizes set shared_until = '-infinity';
select pg_temp.pop('source.1000', 'w', 11, 11, p_auto => true), pg_temp.pop('source.1000', 'w', 9, p_partition => 'p1002', p_auto => true) \g /dev/null
select ok(pg_temp.known('source.1000'), 'room is noticed after that time');
update queen.queue_sizes set shared_until = 'infinity';
select pg_temp.is_flat('a push just below the limit', 'select pg_temp.known($1) is not null', 'source');
select queen.queue_clear_v2('groups.250', '', '', null, p_counts => true) \g /dev/null
select ok(pg_temp.known('groups.250'), 'a clear makes room at once');
select queen.group_seek_v2('g', 'absent.250', null, true, null, p_ids => '', p_offset => null) \g /dev/null
select ok(pg_temp.known('absent.250'), 'so does a seek');

select pg_temp.limit_to('absent.1000', 1200) \g /dev/null
select pg_temp.push('absent.1000', 'busy', array(select 'm' || generate_series(1, 300))) \g /dev/null
select pg_temp.pop('absent.1000', 'w', 300, p_partition => 'busy', p_auto => true) \g /dev/null
select ok(pg_temp.known('absent.1000'), 'a count that was far from the limit never refuses');

select pg_temp.configure('free', '{}'), pg_temp.push('free', 'p', '{a}'), pg_temp.timer('free'), pg_temp.pop('free', 'w') \g /dev/null
select pg_temp.limit_to('groups.1000', 0), queen.queue_metrics_rollup_v1(0) \g /dev/null
select is_empty($$select queue_id from queen.queue_additions where queue_id in (pg_temp.id('free'), pg_temp.id('groups.1000'))
                  union all select queue_id from queen.queue_sizes where queue_id = pg_temp.id('groups.1000')$$, 'a queue without a limit keeps no rows');

select * from finish();
