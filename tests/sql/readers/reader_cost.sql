-- The rows that the keeper's calls for reading queues read and write, beside few and many things that they do not touch.
begin;
\ir ../helpers.psql
select no_plan();
select pg_temp.hurry();

create temp view touched as
select sum(pg_stat_get_xact_tuples_fetched(oid))
       + sum(pg_stat_get_xact_tuples_returned(oid)) filter (where relkind = 'r')
       + sum(pg_stat_get_xact_tuples_inserted(oid) + pg_stat_get_xact_tuples_updated(oid)
             + pg_stat_get_xact_tuples_deleted(oid)) as rows
from pg_class where relnamespace = 'queen'::regnamespace and relkind in ('r', 'i');

create function pg_temp.cost(p_call text) returns bigint language plpgsql as $$
declare c_before constant bigint := (select rows from touched);
begin
    execute p_call;
    return (select rows from touched) - c_before;
end $$;

create function pg_temp.read(p_reader text, p_source text, p_more jsonb default '{}') returns void language sql as $$
    select queen.configure_v2(p_reader, jsonb_build_object('options', p_more || jsonb_build_object('from', array[p_source])), false, p_checked => true) $$;

create function pg_temp.place(p_reader text) returns bigint language sql as $$
    select link.group_id from queen.queue_sources link join queen.queues on queues.id = link.reader_id where queues.name = p_reader $$;

-- Claims what is due, and commits it without a copy.
create function pg_temp.judge(p_group_id bigint) returns void language sql as $$
    select from (
        select array_agg(partition_id) as ids, array_agg(batch_end) as ends, array_agg(take) as takes, sum(take)::int as judged
        from queen.reader_claim_v1(p_group_id, 'lease', 10, 1000, 500, 1 << 20, 0) where partition_id is not null) as claim,
        queen.reader_commit_v1(queen.segments_by_name_v1('{}', '{}', '{}', '{}'), '{}', null, false, 0,
                               p_group_id, 'lease', claim.ids, claim.ends, claim.takes, 0, claim.judged, 0, p_condition_version => null) $$;

create function pg_temp.add_idle(p_prefix text, p_count int) returns void language plpgsql as $$
begin
    for i in 1 .. p_count loop
        perform pg_temp.configure(p_prefix || 'source' || i / 50, '{}');
        perform pg_temp.read(p_prefix || 'reader' || i, p_prefix || 'source' || i / 50);
    end loop;
end $$;

create function pg_temp.add_busy_groups(p_prefix text, p_count int) returns void language plpgsql as $$
begin
    for i in 1 .. p_count loop
        perform pg_temp.push(p_prefix || i, 'p', '{a}'), pg_temp.pop(p_prefix || i, 'w');
    end loop;
end $$;

select pg_temp.add_busy_groups('early', 2), pg_temp.add_idle('few', 2);
select pg_temp.configure('source', '{}'), pg_temp.read('reader', 'source'), pg_temp.push('source', 'p', '{a}');
select is(pg_temp.rows('select source, is_due from queen.readers_due_v1()'), pg_temp.rows($$select 'source', true$$), 'the look finds the place with work');
select pg_temp.add_idle('later', 1), pg_temp.add_busy_groups('late', 1);
create temp table small as select pg_temp.cost('select count(*) from queen.readers_due_v1()') as look;
select pg_temp.add_idle('many', 300), pg_temp.add_busy_groups('busy', 100);
select cmp_ok(pg_temp.cost('select count(*) from queen.readers_due_v1()'), '<=', look + 4, 'it reads neither idle readers nor the lists of other groups') from small;

select pg_temp.judge(pg_temp.place('reader'));
select is(pg_temp.rows('select source, is_due from queen.readers_due_v1()'), pg_temp.rows($$select 'source', false$$), 'a place that has caught up is not due');

-- The cost of one message, and of a repeated configure, in a source with so many resting partitions.
create function pg_temp.settled(p_partitions int, out message bigint, out configure bigint) language plpgsql as $$
declare
    c_source constant text := 'source of ' || p_partitions;
    c_reader constant text := 'reader of ' || p_partitions;
    v_place bigint;
begin
    perform pg_temp.push_wide(c_source, p_partitions), pg_temp.read(c_reader, c_source), pg_temp.upkeep();
    v_place := pg_temp.place(c_reader);
    perform pg_temp.push(c_source, 'p', '{a}');
    message := pg_temp.cost(format('select pg_temp.judge(%s)', v_place));
    assert (queen.log_cursor_v1(pg_temp.pid(c_source), queen.reader_group_v1(c_reader))).committed = 0, 'the message is acked';
    configure := pg_temp.cost(format('select pg_temp.read(%L, %L)', c_reader, c_source));
    assert pg_temp.place(c_reader) = v_place, 'the place stays';
end $$;

set local enable_seqscan = off;
create temp table sizes as select * from pg_temp.settled(10) as small (message, configure), pg_temp.settled(1500) as large (large_message, large_configure);
select cmp_ok(large_message, '<=', message + 4, 'a claim and its commit read no resting partition') from sizes;
select cmp_ok(large_configure, '<=', configure, 'nor does a configure that changes nothing') from sizes;

create function pg_temp.claim_among(p_behind int) returns bigint language plpgsql as $$
declare c_source constant text := 'wide ' || p_behind;
begin
    perform pg_temp.configure(c_source, '{}'), pg_temp.read(c_source || ' reader', c_source), pg_temp.push_wide(c_source, p_behind);
    return pg_temp.cost(format('do $do$ begin assert (select count(partition_id) from queen.reader_claim_v1(%s, %L, 10, 20, 50, 1 << 20, 0)) = 20; end $do$',
                               pg_temp.place(c_source || ' reader'), 'lease'));
end $$;
select cmp_ok(pg_temp.claim_among(1200), '<=', pg_temp.claim_among(100) + 10, 'a claim reads one page of a backlog');

create function pg_temp.size_beside(p_behind int) returns bigint language plpgsql as $$
declare c_source constant text := 'limited ' || p_behind;
begin
    perform pg_temp.configure(c_source, '{"maxSize": 5}'), pg_temp.read(c_source || ' reader', c_source);
    perform pg_temp.push_wide(c_source, p_behind);
    while pg_temp.pop(c_source, 'w', 1000, 1000, p_auto => true) like '%:%' loop end loop;
    perform pg_temp.upkeep(), pg_temp.push(c_source, 'p', '{a,b}');
    perform queen.queue_size_v1(id, 0) from queen.queues where name = c_source; -- passes the deleted rows of the work list
    return pg_temp.cost(format('do $do$ begin assert queen.queue_size_v1(%L, 0) = 2; end $do$', (select id from queen.queues where name = c_source)));
end $$;
select cmp_ok(pg_temp.size_beside(300), '<=', pg_temp.size_beside(3), 'the size of a source does not read the backlog of its reader');

select is(pg_temp.raises($$select pg_temp.configure('unchecked', '{"from": ["source"]}')$$) like '22023 from and where are not supported here%', true,
          'a caller that has not checked from cannot set it');
select lives_ok($$select pg_temp.configure('reader', '{"from": ["source"]}')$$, 'but it can repeat it');

select * from finish();
rollback;
