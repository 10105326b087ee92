-- Neither a push nor a worker's poll of its lists calls an SQL function that PostgreSQL cannot inline, and so plans again at each call.
\ir ../helpers.psql
select no_plan();

select pg_temp.configure('jobs', '{"profile": "jobs", "maxSize": 1000}'), pg_temp.push('jobs', queen.job_partition_name_v1(), '{a}'),
       pg_temp.push('ordered', 'p', '{a}'), queen.push('ordered', 'p', '1'::json) \g /dev/null

begin;
set local track_functions = 'all';
select pg_temp.push('jobs', queen.job_partition_name_v1(), '{b}'), pg_temp.push('ordered', 'p', '{b}'), pg_temp.push('ordered', 'p', '{a}'),
       pg_temp.push('ordered', 'new', '{a}'), queen.queue_room_take_v1('{jobs}', '{1}', '{0}', '{}', '{}'), queen.push('ordered', 'p', '1'::json),
       queen.push_receipts_add_v1('{ordered}', array[pg_temp.hash('a')], array[gen_random_uuid()], p_undelayed_hashes => null, p_partitions => null, p_hashes => null, p_postponed => null) \g /dev/null
select pg_temp.pid('ordered') as id \gset
select count(*) from queen.log_partition_v1(:'id') as p,
    queen.log_allocate_v1(pg_temp.with_vouch(queen.segments_by_id_v1(array[p.id], '{1}', pg_temp.hashes('{c}')), '{0}', array[p.last_offset], array[p.last_created_at], '{-infinity}'), '{c}', null, 10) \g /dev/null
select count(*) from queen.queues_limited_v2(0), queen.queues_need_key_v1(1), queen.queues_spread_v1(1), queen.queues_capped_v1(1) \g /dev/null
select ok(pg_stat_get_xact_function_calls('queen.log_allocate_v1'::regproc) > 0, 'calls are counted');
-- The planner calls a constant once, and keeps its value.
select is_empty($$select p.proname from pg_proc p join pg_language l on l.oid = p.prolang
                  where p.pronamespace = 'queen'::regnamespace and l.lanname = 'sql' and pg_stat_get_xact_function_calls(p.oid) > 0
                    and (p.pronargs > 0 or p.provolatile <> 'i')$$,
                'every SQL function of a push and of that poll is inlined');
commit;

select * from finish();
