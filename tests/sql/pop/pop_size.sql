-- p_most_bytes: a claim whose answer would be larger is declined, and changes nothing.
begin;
\ir ../helpers.psql
select no_plan();

-- Each message of partition big is a segment of 1,000 bytes, and counts as 1,256.
select pg_temp.push('ns.q', 'big', array[repeat(c, 1000)]) from unnest('{A,B,C}'::text[]) as c;
select pg_temp.push('ns.q', 'small', '{s}');
create function pg_temp.moved(p_group text) returns text language sql as $$
    select coalesce(string_agg(p, ' '), 'none') from unnest('{big,small}'::text[]) as p, queen.log_cursor_v1(pg_temp.pid('ns.q', p), p_group) as c
    where c.worker_id is not null or c.committed >= 0 or c.attempt_count > 0 $$;

select is(pg_temp.rows($$select claim, take, blob is null from queen.log_pop_multi_v1('{ns.q,ns.q}', '{big,small}', '{g,g}', '{9,9}', '{1,1}',
                         '{0,0}', '{w,w}', '{t,f}', '{all,all}', '{"",""}', p_most_bytes => 3767)$$),
          '(1,-3768,t) (2,1,f)', 'one row tells the size, and the other claim is served');
select is(pg_temp.moved('g'), 'small', 'autoAck has committed nothing');
select is(pg_temp.rows($$select sum(take), max(attempt) from queen.log_pop_multi_v1('{ns.q}', '{big}', '{g}', '{9}', '{1}',
                         '{0}', '{w}', '{f}', '{all}', '{""}', p_most_bytes => 3768)$$), '(3,1)', 'that size is enough');

select is(pg_temp.rows($$select take from queen.log_pop_multi_v1('{ns.q}', '{null}', '{wide}', '{9}', '{2}',
                         '{0}', '{w}', '{f}', '{all}', '{""}', p_most_bytes => 4000)$$), '(-4025)', 'the partitions of a claim add up');
select is(pg_temp.moved('wide'), 'none', 'and none of them is leased');

select is(pg_temp.rows($$select take from queen.log_pop_multi_v1('{ns.q}', '{null}', '{newest}', '{9}', '{2}',
                         '{0}', '{w}', '{f}', '{all}', '{""}', '{t}', null, '{2}', 1500)$$), '(-1513)', 'a conflating claim');
select is(pg_temp.moved('newest'), 'none', 'leases nothing either');

select is(pg_temp.rows($$select take from queen.log_pop_discover_v1('ns', '', 'found', 9, 2, 0, 'w', false, 'all', '', p_most_bytes => 4000, p_conflate => null, p_width => null, p_cut_bytes => null, p_chosen => null, p_retry_width => 1, p_queues => null, p_skipped => null)$$),
          '(-4025)', 'a pop by namespace');

select pg_temp.pop('ns.q', 'w', p_group => 'one', p_partition => 'small');
select is(pg_temp.rows(format($$select take from queen.log_pop_one_v1('{1}', array[%L]::uuid[], '{one}', '{1}', '{0}', '{w}', '{f}', '{ns.q}', 1255)$$,
                              pg_temp.pid('ns.q', 'big'))), '(-1256)', 'a claim of one message');
select is(pg_temp.rows(format($$select take < 0 from queen.log_pop_batch_v1('{1}', array[%L]::uuid[], '{one}', '{2}', '{0}', '{w}', '{f}', '{ns.q}', 1300)$$,
                              pg_temp.pid('ns.q', 'big'))), '(t)', 'a claim of one partition');
select is(pg_temp.moved('one'), 'small', 'leaves its cursor alone');

select is(pg_temp.rows($$select sum(take), max(batch_end) from queen.log_pop_multi_v1('{ns.q}', '{big}', '{cut}', '{9}', '{1}',
                         '{0}', '{w}', '{f}', '{all}', '{""}', p_cut_bytes => 1500)$$), '(2,1)', 'p_cut_bytes ends a claim early');

-- A blob outside its row, whose zstd header states 64 KiB.
select pg_temp.push('ns.q', 'outside', '{o}');
update queen.log_segments set blob = decode('28b52ffda4ad11010030' || repeat('00', 9000), 'hex')
where partition_id = pg_temp.pid('ns.q', 'outside');
create temp view fetches as
select pg_stat_get_xact_numscans(i.indexrelid) as n
from pg_class c join pg_index i on i.indrelid = c.reltoastrelid
where c.oid = 'queen.log_segments'::regclass;
select n as fetched from fetches \gset
select is(pg_temp.rows(format($$select take from queen.log_pop_batch_v1('{1}', array[%L]::uuid[], '{one}', '{2}', '{0}', '{w}', '{f}', '{ns.q}', 65792)$$,
                              pg_temp.pid('ns.q', 'outside'))), '(1)', 'a large segment that just fits');
select is(n - :fetched, 1::bigint, 'its size takes one fetch') from fetches;

select * from finish();
rollback;
