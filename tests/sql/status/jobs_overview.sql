-- The report of all job queues costs the same however many jobs wait, retry, are dead or are cancelled, and says what it has sampled.
\ir ../helpers.psql
select no_plan();

create function pg_temp.jobs() returns uuid language sql as $$ select pg_temp.pid('q', queen.job_partition_name_v1()) $$;
create function pg_temp.add(p_count int) returns void language sql as $$
    select pg_temp.push('q', queen.job_partition_name_v1(), array(select gen_random_uuid()::text from generate_series(1, 100)))
    from generate_series(1, p_count / 100) $$;
-- Adds p_count each of: waiting retries, due retries, cancelled jobs and dead letters. Then three jobs start to run.
create function pg_temp.fail(p_count int) returns void language plpgsql as $$
begin
    update queen.log_jobs set due_at = now() + interval '1 day' where last_error = 'due';
    delete from queen.log_jobs where worker_id = 'running';
    perform pg_temp.add(3 * p_count + 100), pg_temp.pop('q', 'w', 3 * p_count + 97, 3 * p_count + 97, p_partition => 'Default');
    perform pg_temp.pop('q', 'running', 3, 3, p_partition => 'Default', p_lease => 900);
    update queen.log_jobs set leased_at = null, worker_id = null, ended_at = now(), failures = 1, last_error = ('{waiting,due,cancelled}'::text[])["offset" % 3 + 1],
                              due_at = case when "offset" % 3 = 2 then 'infinity' else now() + interval '1 hour' end
    where worker_id = 'w';
    update queen.log_jobs set due_at = now() - interval '1 minute' where last_error = 'due';
    update queen.log_consumers set jobs_floor = now() - interval '1 hour' where partition_id = pg_temp.jobs();
    insert into queen.log_dlq (partition_id, consumer_group, "offset", error, transaction_id)
    select (select pg_temp.jobs()), 'g', n, 'order ' || n || ' is dead', 't' from generate_series(1, p_count) as n;
end $$;
create function pg_temp.costs(out rows numeric, out buffers numeric) language plpgsql as $$
declare
    c_count constant text := $q$select sum(pg_stat_get_xact_tuples_returned(oid)) as rows, sum(pg_stat_get_xact_blocks_fetched(oid)) as buffers
                                from pg_class where relnamespace = 'queen'::regnamespace$q$;
    v_before record;
begin
    for warm in 1 .. 2 loop
        execute c_count into v_before;
        perform from queen.jobs_overview_v1('', 25, p_search => '', p_sort => '', p_running_offset => 0, p_errors_offset => 0, p_queues_offset => 0);
    end loop;
    execute c_count into rows, buffers;
    rows := rows - v_before.rows;
    buffers := buffers - v_before.buffers;
end $$;
create function pg_temp.shown(p_list int, variadic p_fields text[]) returns text language sql as $$
    select string_agg((select string_agg(o.entry::jsonb ->> f, ' ') from unnest(p_fields) as f), ', ' order by o.entry::jsonb ->> p_fields[1])
    from queen.jobs_overview_v1('q', 25, p_search => '', p_sort => '', p_running_offset => 0, p_errors_offset => 0, p_queues_offset => 0) as o where o.list = p_list $$;

-- The other queue has a backlog of jobs that were never delivered, also in named partitions.
create function pg_temp.wait(p_from int, p_to int) returns void language sql as $$
    select pg_temp.push_each('ready', array(select 'p' || n from generate_series(p_from, p_to) as n), 'a');
    select pg_temp.push('ready', queen.job_partition_name_v1(), array['j' || n]) from generate_series(p_from, p_to) as n $$;

\o /dev/null
select pg_temp.configure(q, '{"profile": "jobs", "dedupWindowSeconds": 0}'), pg_temp.pop(q, 'w') from unnest('{q,ready}'::text[]) as q;
select pg_temp.fail(300), pg_temp.wait(1, 250);
\o
vacuum queen.log_jobs;
select * from pg_temp.costs() \gset small_
select pg_temp.fail(pg_temp.sized(2000, 3000)), pg_temp.wait(251, pg_temp.sized(1500, 10000)) \g /dev/null
vacuum queen.log_jobs;
select ok(c.rows between 600 and 1.1 * :small_rows and c.buffers < 1.5 * :small_buffers,
          format('%s rows and %s buffers are read, and %s and %s with six times the backlog', :small_rows, :small_buffers, c.rows, c.buffers))
from pg_temp.costs() as c;
analyze;
select ok(c.rows < 1.1 * :small_rows and c.buffers < 1.5 * :small_buffers, format('also with statistics: %s and %s', c.rows, c.buffers)) from pg_temp.costs() as c;

select is(pg_temp.shown(0, 'runningTotal', 'runningSampled', 'errorsSampled', 'sampleSize'), '3 false true 200', 'the running jobs are exact, and the errors a sample');
select is(pg_temp.shown(2, 'cause', 'dead', 'atLeast'),
          'due 0 ["retrying", "dead"], order <*> is dead 201 ["retrying", "dead"], waiting 0 ["retrying", "dead"]', 'which has each kind of failure');
select is(o.entry::json ->> 'runningSampled', 'true', 'named partitions are a sample too') from queen.jobs_overview_v1('ready', 1, p_search => '', p_sort => '', p_running_offset => 0, p_errors_offset => 0, p_queues_offset => 0) as o;

update queen.log_jobs set failures = 0 where "offset" < (select max("offset") - 10 from queen.log_jobs);
select matches(pg_temp.shown(2, 'cause'), '^due, .*, waiting$', 'postponed jobs do not hide the latest failures');

select finish();
