-- What the hot functions touch, by the counters of this transaction: no scan of a big table, rows read
-- in proportion to the work and not to what the tables hold, HOT updates.
begin;
\ir helpers.psql
select no_plan();
set local statement_timeout = '120s';

-- Each round vouches for the earlier ones, which saves the search for duplicates.
select queen.log_push_multi_v1(pg_temp.with_vouch(queen.segments_by_name_v1((select array_agg('big'::text) from generate_series(1, 2000)), (select array_agg('p' || i) from generate_series(1, 2000) i),
    (select array_agg(2) from generate_series(1, 2000)), array_fill(pg_temp.hash('a' || k) || pg_temp.hash('b' || k), array[2000])), null,
    array_fill(2::bigint * k - 3, array[2000])), (select array_agg('a,b'::bytea) from generate_series(1, 2000)), queen.uuid_v7_v1(), false)
from generate_series(1, 3) k \g /dev/null
select pg_temp.push('small', 'p', array['x' || k, 'y' || k]) from generate_series(1, 3) k \g /dev/null
select pg_temp.pop('big', 'w', 1, 1), pg_temp.pop('small', 'w', 1, 1, 'other') \g /dev/null
select pg_temp.upkeep() \g /dev/null

create function pg_temp.counters(out scans bigint, out fetched bigint, out updated bigint, out hot bigint) language sql as $$
    select sum(seq_scan), sum(coalesce(idx_tup_fetch, 0)), sum(n_tup_upd), sum(n_tup_hot_upd) from pg_stat_xact_user_tables
    where schemaname = 'queen' and relname in ('log_partitions', 'log_consumers', 'log_segments', 'log_txns') $$;
-- Runs a statement; what it cost: 'scans 0 fetched 12 cold 0' (cold: updates that were not HOT).
create function pg_temp.cost(p_sql text, out scans bigint, out fetched bigint, out cold bigint, out answer text) language plpgsql as $$
declare v_before record; v_after record;
begin
    v_before := pg_temp.counters();
    execute p_sql into answer;
    v_after := pg_temp.counters();
    scans := v_after.scans - v_before.scans;
    fetched := v_after.fetched - v_before.fetched;
    cold := (v_after.updated - v_before.updated) - (v_after.hot - v_before.hot);
end $$;
create function pg_temp.cheap(p_sql text, p_most bigint, p_name text) returns setof text language plpgsql as $$
declare c record;
begin
    c := pg_temp.cost(p_sql);
    return next is(c.scans, 0::bigint, p_name || ': no table is scanned');
    return next cmp_ok(c.fetched, '<=', p_most, p_name || ': rows fetched (' || coalesce(c.answer, 'nothing') || ')');
    return next is(c.cold, 0::bigint, p_name || ': updates are HOT');
end $$;

-- A push renews the indexed last_write_at once it is old, as it would be in a slow run.
update queen.log_partitions set last_write_at = last_write_at + interval '1 hour' where name = 'p';
select pg_temp.cheap($$select pg_temp.push('small', 'p', '{z}')$$, 20, 'push');
select pg_temp.cheap($$select pg_temp.push('small', 'p', '{z}')$$, 20, 'a duplicate push');
update queen.log_partitions set last_write_at = last_write_at - interval '1 hour' where name = 'p';
-- (HOT or not is chance here: this transaction has filled the pages with versions that it cannot remove.)
select ok(c.scans = 0 and c.fetched <= 20, 'a push in a queue of 2000 partitions') from pg_temp.cost($$select pg_temp.push('big', 'p1000', '{z}')$$) as c;
select cmp_ok((pg_temp.cost($$select pg_temp.push('big', 'new', '{z}')$$)).fetched, '<=', 30::bigint, 'a push that makes the 2001st partition of a queue');
select pg_temp.cheap($$select pg_temp.pop('small', 'w', 3, 1)$$, 60, 'first contact and pop');
select pg_temp.cheap($$select pg_temp.pop('small', 'w2', 3, 1)$$, 30, 'a pop that finds everything leased');
select pg_temp.cheap($$select pg_temp.ack('small', 'w', 'x1:completed')$$, 20, 'a partial ack by hash');
select pg_temp.cheap($$select pg_temp.ack('small', 'w', 'x1:completed x2:completed')$$, 20, 'the rest of it');
select pg_temp.cheap($$select pg_temp.pop('small', 'w', 3, 1, 'g', 'p')$$, 40, 'a pinned pop');
select pg_temp.cheap($$select string_agg(ok::text, ' ') from queen.log_ack_multi_v1(array[pg_temp.pid('small')], '{g}', '{5}', '{w}', '{3}')$$, 10, 'a positional ack');
select pg_temp.cheap($$select pg_temp.pop('big', 'w3', 10, 1, 'g', 'p1000')$$, 40, 'a pinned pop in a queue of 2000 partitions');
select pg_temp.cheap($$select queen.streams_ack_v1(pg_temp.pid('big', 'p1000'), 'g', 'w3', false, null, true)::text$$, 10, 'handing it back');
select pg_temp.cheap($$select left(pg_temp.pop('big', 'w4', 5, 1), 2)$$, 2000 * 4, 'a pop over 2000 pending partitions');
select pg_temp.cheap($$select string_agg(partition || ':' || take, ' ') from queen.log_pop_serve_v1('{1,2}', array[pg_temp.pid('big', 'p1000'), pg_temp.pid('small')],
                                   '{g,g}', '{10,10}', '{0,0}', '{w5,w5}', '{f,f}', '{big,small}')$$, 40, 'a claim of named partitions');
select pg_temp.cheap($$select next_ms::text from queen.log_pop_ready_v1('{small}', '{g}', 1000, p_after => null)$$, 20, 'what is ready in a small queue');
select pg_temp.cheap($$select cardinality(ready)::text from queen.log_pop_ready_v1('{big}', '{g}', 1000, p_after => null)$$, 2000 * 4 + 10, 'what is ready of 2000 pending partitions');
select pg_temp.cheap($$select count(*)::text from queen.log_segments_at_v1(array[pg_temp.pid('big', 'p7'), pg_temp.pid('small')], '{3,1}')$$, 10, 'reading segments');
select pg_temp.cheap($$select count(blob)::text from queen.link_sources_v1(array[null, pg_temp.pid('small')], '{big,null}', '{p7,null}', '{3,1}')$$, 15,
                     'the sources of links');
select is((select string_agg(concat(base_offset, ':', blob is not null), ' ') from queen.link_sources_v1('{null,null,null,null}', '{big,big,big,big}', '{p7,p7,p7,p7}', '{2,3,9,4}')),
          '2:t 2:f :f 4:t', 'links into one segment get it once');
select pg_temp.cheap($$select count(*)::text from queen.log_recent_writes_v2(clock_timestamp() + interval '1 second')$$, 5, 'recent writes, none');
select pg_temp.cheap($$select queen.log_txns_purge_v1(100, 1000)::text$$, 5, 'a purge with nothing due');
select pg_temp.age('small', 'p', interval '2 hours') \g /dev/null
select ok((pg_temp.cost($$select queen.log_txns_purge_v1(100, 1000)::text$$)).fetched < 40, 'a purge of one partition among 2001');

select ok(c.answer = '1' and c.scans = 0 and c.fetched <= 15, 'a claim of one message')
from pg_temp.cost($$select count(*)::text from queen.log_pop_one_v1('{1}', array[pg_temp.pid('big', 'p1500')], '{g}', '{1}', '{0}', '{w6}', '{f}', '{big}')$$) as c;
select ok(c.answer = '1' and c.scans = 0 and c.fetched <= 20, 'a fused ack by hash')
from pg_temp.cost($$select count(*)::text from queen.log_txns_between_v1(pg_temp.pid('big', 'p1500'), 0, 0) as t,
                    queen.log_ack_completed_v1(array[pg_temp.pid('big', 'p1500')], '{g}', '{w6}', array[t.hash], '{""}')$$) as c;

-- Statistics that know one queue only must not lead past the index of a queue's partitions.
analyze queen.log_partitions, queen.log_consumers, queen.queues;
select cmp_ok((pg_temp.cost($$select pg_temp.push('big', 'newer', '{z}')$$)).fetched, '<=', 30::bigint, 'after analyze: a push that makes a partition');
select pg_temp.cheap($$select next_ms::text from queen.log_pop_ready_v1('{small}', '{g}', 1000, p_after => null)$$, 20, 'after analyze: what is ready in a small queue');
select pg_temp.cheap($$select pg_temp.pop('small', 'w', 3, 1, 'g', 'p')$$, 40, 'after analyze: a pinned pop');
select pg_temp.cheap($$select pg_temp.pop('small', 'w', 3, 1)$$, 60, 'after analyze: a pop');

select pg_temp.cheap($$select cardinality(ready)::text from queen.log_pop_ready_v1('{big}', '{g}', 100, '{-infinity}')$$, 100 * 5, 'a part of what is ready');

select pg_temp.configure('jobs', '{"profile": "jobs"}') \g /dev/null
select pg_temp.push('jobs', queen.job_partition_name_v1(), array['j' || k]) from generate_series(1, 200) k \g /dev/null
select pg_temp.pop('jobs', 'w', 1000, 1000, p_auto => true), pg_temp.age('jobs', queen.job_partition_name_v1(), '1 hour') \g /dev/null
select is((select row(ready, next_ms)::text from queen.log_pop_ready_v1('{jobs}', '{g}', 1000, null)), '({},)', 'a job queue is idle');
select pg_temp.cheap($$select next_ms::text from queen.log_pop_ready_v1('{jobs}', '{g}', 1000, null)$$, 10, 'a look at 200 finished jobs');
update queen.log_partitions set last_write_at = now() + interval '1 day' where name = 'p';
select pg_temp.cheap($$select count(*)::text from queen.log_recent_writes_v2(now() + interval '12 hours')$$, 5, 'recent writes, one among 2000');

select * from finish();
rollback;
