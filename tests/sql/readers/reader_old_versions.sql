-- A reader's batches leave no old versions that later calls read, while an open snapshot keeps them.
\ir ../sessions.psql
select no_plan();
select pg_temp.hurry();
select pg_temp.do('a', 'begin isolation level repeatable read'), pg_temp.on('a', 'select 1::text');

select pg_temp.configure('source', '{"dedupWindowSeconds": 0}'),
       queen.configure_v2('reader', '{"options": {"from": ["source"]}}', false, p_checked => true) \g /dev/null

create function pg_temp.judge() returns void language sql as $$
    select from queen.log_groups place,
        lateral (
            select array_agg(partition_id) as ids, array_agg(batch_end) as ends, array_agg(take) as takes, sum(take)::int as judged
            from queen.reader_claim_v1(place.id, 'lease', 10, 1000, 500, 1 << 20, 0) where partition_id is not null) as claim,
        queen.reader_commit_v1(queen.segments_by_name_v1('{}', '{}', '{}', '{}'), '{}', null, false, 0,
                               place.id, 'lease', claim.ids, claim.ends, claim.takes, 0, claim.judged, 0, p_condition_version => null) $$;

create procedure pg_temp.batches(p_count int) language plpgsql as $$
begin
    for i in 1 .. p_count loop
        perform pg_temp.push('source', 'p', '{x}'), pg_temp.judge();
        commit;
    end loop;
end $$;

create temp table calls (what text, sql text);
insert into calls values
    ('a batch', $$select pg_temp.push('source', 'p', '{x}'), pg_temp.judge()$$),
    ('the look for work', 'select count(*) from queen.readers_due_v1()'),
    ('the size of the source', $$select queen.queue_listed_size_v2(id) from queen.queues where name = 'source'$$),
    ('the page', $$select queen.queue_route_json_v1(queues) from queen.queues where name = 'reader'$$),
    ('a scrape', 'select count(*) from queen.metrics_readers_v1()');

create temp view touched as
select sum(pg_stat_get_xact_blocks_fetched(oid)) as blocks
from pg_class where relnamespace = 'queen'::regnamespace and relname ~ '^(queue_sources|reader_counts)';

create function pg_temp.cost(p_call text) returns bigint language plpgsql as $$
declare c_before constant bigint := (select blocks from touched);
begin
    execute p_call;
    return (select blocks from touched) - c_before;
end $$;

call pg_temp.batches(20);
create temp table young as select *, pg_temp.cost(sql) as blocks from calls;
call pg_temp.batches(pg_temp.sized(1000, 4000));
select cmp_ok(pg_temp.cost(sql), '<=', 2 * blocks, what || ' costs the same after many more batches, without statistics') from young;
analyze; -- few live rows in many pages make a bitmap scan look cheap
select cmp_ok(pg_temp.cost(sql), '<=', 2 * blocks, what || ' costs the same with statistics') from young;
select is((queen.queue_route_json_v1(queues) #>> '{routeCounts,from,0,judged}')::int, 23 + pg_temp.sized(1000, 4000), 'every batch is counted')
from queen.queues where name = 'reader';

select * from finish();
