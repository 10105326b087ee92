-- The reports on one queue read as many rows beside a thousand idle readers as without them.
\ir ../helpers.psql
select no_plan();

create function pg_temp.read_from(p_reader text, p_source text) returns void language sql as $$
    select queen.configure_v2(p_reader, jsonb_build_object('options', jsonb_build_object('from', array[p_source])), false, p_checked => true) $$;

-- Rows of the tables and entries of their indexes
create function pg_temp.reads(p_tables text) returns bigint language sql as $$
    select sum(pg_stat_get_xact_tuples_returned(oid))::bigint from pg_class
    where relnamespace = 'queen'::regnamespace and relname like p_tables $$;

create function pg_temp.cost(p_queue text, p_tables text default '%') returns bigint language plpgsql as $$
declare
    v_before bigint;
begin
    -- The planner may read the ends of an index, so the first call is not counted.
    for i in 1 .. 2 loop
        v_before := pg_temp.reads(p_tables);
        perform queen.why_readers_v1(queues) from queen.queues where name = p_queue;
        perform queen.queue_route_json_v1(queues) from queen.queues where name = p_queue;
        perform queen.queue_route_listed_v1(queues) from queen.queues where name = p_queue;
    end loop;
    return pg_temp.reads(p_tables) - v_before;
end $$;

set enable_seqscan = off;
set enable_bitmapscan = off;
-- With a pause, the age of the messages does not change what is read.
select pg_temp.configure(name, '{"paused": true}') from unnest('{plain,source}'::text[]) as name \g /dev/null
select pg_temp.read_from('reader', 'source') \g /dev/null
select pg_temp.push_wide(name, 5) from unnest('{plain,source}'::text[]) as name \g /dev/null
select is(queen.queue_get_v1('reader', 1, 0)::jsonb #> '{route,from,0,lag}', '5', 'the reader lags');
create temp table alone as select name, pg_temp.cost(name) as cost from unnest('{plain,source,reader}'::text[]) as name;

select pg_temp.configure('s' || n, '{}') from generate_series(0, 19) as n \g /dev/null
insert into queen.queues (id, name, reads_from)
select gen_random_uuid(), 'r' || n, jsonb_build_array('s' || n % 20) from generate_series(1, 1000) as n;
insert into queen.log_groups (queue_id, consumer_group, cursors_from)
select source.id, queen.reader_group_v1(reader.name), now()
from queen.queues reader join queen.queues source on source.name = reader.reads_from ->> 0 where reader.name <> 'reader';
insert into queen.queue_sources (group_id, reader_id, source_id)
select place.id, reader.id, place.queue_id
from queen.log_groups place join queen.queues reader on reader.name = split_part(place.consumer_group, ':', 2) where reader.name <> 'reader';
select cmp_ok(pg_temp.cost(name), '<=', cost, name || ' beside idle readers') from alone;
analyze queen.queues, queen.queue_sources, queen.log_groups;
select cmp_ok(pg_temp.cost(name), '<=', cost, name || ' with statistics') from alone;
select is(pg_temp.cost('plain'), pg_temp.cost('plain', 'queues%'), 'a queue without readers reads only its own row');

update queen.queue_sources set duplicates = 1;
select is(count(*), 3000::bigint, 'a scrape shows 1,000 pairs') from queen.metrics_readers_v1() where labels <> '';
select matches(queen.metrics_prometheus_v1(), '\nqueen_reader_omitted_series 1\n', 'and counts the rest');
select * from finish();
