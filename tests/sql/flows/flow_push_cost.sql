-- A push with a flow looks for duplicates and failures of its id, at the same cost however many jobs its key has.
\ir ../sessions.psql
\ir ../flows.psql
select no_plan();

create function pg_temp.push_job(p_queue text, p_id text, p_message_id uuid default queen.uuid_v7_v1())
returns text language sql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan as $$
    select t.status
    from queen.log_timers_apply_v1('{push}', array[p_queue], array[p_id], '{Default}', '{0}', array[p_id::bytea],
                                   array[p_message_id], array[pg_temp.hash(p_id)], '{"x,"}', null, true,
                                   '[{"key": "k", "concurrency": 2}]') as t $$;
create function pg_temp.push_cost(p_queue text, p_id text) returns numeric language plpgsql as $$
declare
    v_plan json;
begin
    execute format('explain (analyze, buffers, format json) select pg_temp.push_job(%L, %s) from generate_series(1, 10)',
                   p_queue, p_id) into v_plan;
    return (v_plan #>> '{0,Plan,Shared Hit Blocks}')::numeric;
end $$;

select pg_temp.job_queue('q'), pg_temp.job_queue('zero', '{"dedupWindowSeconds": 0}') \g /dev/null
select pg_temp.push_job('zero', 'same'), queen.uuid_v7_v1() as id \gset
select is(pg_temp.push_job('zero', 'same', :'id'), 'scheduled', 'try ' || n) from generate_series(1, 2) as n;
select is(pg_temp.states('k'), 'held held', 'a second try of one push adds no job, even without a dedup window');
select pg_temp.start('zero'), pg_temp.complete('zero'), pg_temp.rounds(), pg_temp.push_job('zero', 'same', :'id') \g /dev/null
select is(pg_temp.states('k'), null, 'nor after the job has completed');

create temp table pushes (queue text, id text, small numeric);
insert into pushes values ('q', 'gen_random_uuid()::text'), ('zero', $$'same'$$);
select pg_temp.push_cost(queue, id) from pushes \g /dev/null
update pushes set small = pg_temp.push_cost(queue, id);
select pg_temp.add('q', '', 1, 1500, '{"concurrency": 1}') \g /dev/null
update queen.flow_jobs set key = 'k', state = 'failed', watch = 'failed', ended_at = now() where key = '1';
select count(pg_temp.push_job('zero', 'same')) from generate_series(1, 1000) \g /dev/null
select cmp_ok(pg_temp.push_cost(queue, id), '<=', 2 * small, 'a push to ' || queue || ' costs the same') from pushes;
select * from finish();
