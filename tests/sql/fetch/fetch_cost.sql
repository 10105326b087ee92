-- A fetch of many partitions looks up each entry's queue once, and calls no SQL function for it: those are planned at every call.
begin;
\ir ../helpers.psql
select no_plan();

select pg_temp.push_wide('q', 1024) \g /dev/null
create temp view lookups as
    select pg_stat_get_xact_numscans('queen.queues_name_key'::regclass) as by_name,
           pg_stat_get_xact_numscans('queen.queues_clearing'::regclass) as clearing;
select * from lookups \gset before_
set local track_functions = 'all';

select is(count(*), 1024::bigint, 'each entry gets its bounds')
from queen.fetch_v1(array_fill('q'::text, '{1024}'), array(select 'p' || n from generate_series(1001, 2024) as n),
                    array_fill(1::bigint, '{1024}'), array_fill(999::bigint, '{1024}'), 999, 9, p_partition_ids => null, p_limits => null, p_lasts => null, p_previous_ts => null)
where high = 1 and error is null;

select cmp_ok(by_name - :before_by_name, '<=', 1024::bigint, 'lookups of the queue') from lookups;
select cmp_ok(clearing - :before_clearing, '<=', 1::bigint, 'searches for queues that are being cleared') from lookups;
select is_empty($$
    select f.funcname, f.calls from pg_stat_xact_user_functions f
    join pg_proc p on p.oid = f.funcid join pg_language l on l.oid = p.prolang
    where f.schemaname = 'queen' and l.lanname = 'sql' and f.calls > 1 $$, 'SQL functions are inlined');

select * from finish();
rollback;
