-- What heartbeats name adds nothing to the cost of the job metrics.
\ir ../helpers.psql
select no_plan();

create function pg_temp.buffers(p_repeats int, p_leases int) returns int language plpgsql as $$
declare
    v_plan json;
begin
    perform queen.worker_beat_v2(w::text, 'test', 'h', 'working', 1, 1, 0, array_fill(text 'q', array[p_repeats]),
                                 array_fill(text 'g', array[p_repeats]),
                                 array(select md5(w || ' ' || n) from generate_series(1, p_leases) as n)
                                 || array(select 'lease' || n from generate_series(1, 10) as n), '', '{}')
    from generate_series(1, 2) as w;
    update queen.workers set seen_at = now() - interval '10 minutes';
    perform queen.metrics_jobs_v1(10);
    execute 'explain (analyze, buffers, format json) select queen.metrics_jobs_v1(10)' into v_plan;
    return v_plan -> 0 -> 'Plan' ->> 'Shared Hit Blocks';
end $$;

\o /dev/null
select pg_temp.configure('q', '{"profile": "jobs", "leaseTime": 7200}');
select pg_temp.push('q', 'p' || n, '{a}'), pg_temp.age('q', 'p' || n, '1 hour') from generate_series(1, 11) as n;
select pg_temp.pop('q', 'lease' || n) from generate_series(1, 10) as n;
update queen.queues set created_at = now() - interval '1 hour';
update queen.consumer_groups_metadata set created_at = now() - interval '1 hour';
update queen.log_consumers set lease_acquired_at = lease_acquired_at - interval '1 hour';
select pg_temp.buffers(1, 0) as small \gset
\o
select cmp_ok(pg_temp.buffers(20, 1990), '<=', :small + 60, 'neither repeated queues nor foreign leases are read');
select isnt(queen.metrics_jobs_v1(10) #>> '{groups,0,noWorker}', null, 'and every live lease was found to be theirs');
select pg_temp.buffers(1, 0) \g /dev/null
select is(count(*), 20::bigint, 'a lease that is no longer named is forgotten') from queen.worker_leases;

select finish();
