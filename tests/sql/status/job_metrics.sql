-- The metrics of job queues and the finding of failing jobs: their cost, their ages and their tenants.
\ir ../helpers.psql
select no_plan();

create function pg_temp.jobs(p_queue text) returns uuid language sql as $$ select pg_temp.pid(p_queue, queen.job_partition_name_v1()) $$;
create function pg_temp.make(p_queue text) returns void language sql as $$
    select pg_temp.configure(p_queue, '{"profile": "jobs"}');
    select pg_temp.push(p_queue, queen.job_partition_name_v1(), '{a}');
    select pg_temp.pop(p_queue, 'w', 1, p_auto => true) $$;
-- Grows a queue to p_stored jobs, each in its own segment. The group has taken half, and the last 15 of those wait for a retry.
create function pg_temp.grow(p_queue text, p_stored int) returns void language plpgsql as $$
declare
    c_id constant uuid := pg_temp.jobs(p_queue);
begin
    insert into queen.log_segments
    select (jsonb_populate_record(s, jsonb_build_object('base_offset', n, 'end_offset', n))).*
    from queen.log_segments s, queen.log_partition_v1(c_id) as p, generate_series(p.last_offset + 1, p_stored - 1) as n
    where s.partition_id = c_id and s.base_offset = 0;
    update queen.log_partitions set last_offset = p_stored - 1 where id = c_id;
    update queen.log_consumers set committed = p_stored / 2 - 1, total_consumed = p_stored / 2, jobs_floor = now() - interval '1 day'
    where partition_id = c_id;
    delete from queen.log_jobs where partition_id = c_id;
    insert into queen.log_jobs (group_id, partition_id, "offset", due_at, ended_at, attempts, failures)
    select g.id, c_id, p_stored / 2 - n, now() + interval '1 hour', now(), 1, 1
    from queen.log_catalog_v1(c_id) as k join queen.log_groups g on g.queue_id = k.queue_id, generate_series(1, 15) as n;
end $$;
create function pg_temp.rows_read() returns numeric language plpgsql as $$
declare
    c_count constant text := $q$select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relnamespace = 'queen'::regnamespace$q$;
    v_before numeric;
    v_after numeric;
begin
    for warm in 1 .. 2 loop
        execute c_count into v_before;
        perform queen.metrics_jobs_v1(9), queen.attention_v1(9, 0, p_by_cause => false);
    end loop;
    execute c_count into v_after;
    return v_after - v_before;
end $$;
create function pg_temp.sample(p_series text) returns bigint language sql as $$
    select queen.queue_metrics_rollup_v1(0);
    select split_part(l, ' ', 2)::bigint from string_to_table(queen.metrics_prometheus_v1(), E'\n') as l where starts_with(l, p_series || ' ') $$;
create function pg_temp.hours(p_labels text) returns bigint language sql as $$
    select pg_temp.sample('queen_jobs_oldest_ready_age_seconds{' || p_labels || '}') / 3600 $$;
create function pg_temp.failing() returns text language sql as $$
    select jsonb_path_query_array(queen.attention_v1(9, 0, p_by_cause => false)::jsonb, '$.findings[*] ? (@.state == "jobs_failing").count')::text $$;

select pg_temp.make('q'), pg_temp.grow('q', 100) \g /dev/null
select pg_temp.rows_read() as small \gset
select pg_temp.grow('q', pg_temp.sized(10000, 200000)) \g /dev/null
select ok(r between 15 and 1.2 * :small, format('%s rows are read, and %s with far more completed and ready jobs', :small, r)) from pg_temp.rows_read() as r;
analyze;
select cmp_ok(pg_temp.rows_read(), '<=', 1.2 * :small, 'also with statistics');

update queen.log_segments set created_at = created_at - interval '1 hour' * case when base_offset < pg_temp.sized(5000, 100000) then 9 else 2 end;
select is(pg_temp.hours('queue="q",group="g"'), 2::bigint, 'a retry that waits is not the oldest ready job');
update queen.log_jobs set due_at = now() - interval '3 hours';
select is(pg_temp.hours('queue="q",group="g"'), 3::bigint, 'one that is due has waited since then');

\o /dev/null
select pg_temp.configure('named', '{"profile": "jobs"}'), pg_temp.push('named', 'p', '{a}'), pg_temp.age('named', 'p', '4 hours');
select pg_temp.push('named', 'p', '{b}'), pg_temp.age('named', 'p', '1 hour'), pg_temp.push('ordered', 'p', '{a}');
\o
select is(pg_temp.hours('queue="named"'), 5::bigint, 'without a group, every job is ready');
select pg_temp.hurry(), pg_temp.upkeep() \g /dev/null
select is(pg_temp.sample('queen_queue_no_consumer_seconds{queue="named"}') / 3600, 5::bigint, 'a resting partition still lacks its consumer');
select is(pg_temp.hours('queue="named"'), 5::bigint, 'also in a resting partition');
select pg_temp.pop('named', 'w2', 1, p_lease => 900) \g /dev/null
select is(pg_temp.hours('queue="named",group="g"'), 1::bigint, 'a leased batch is not ready');
select is(pg_temp.hours('queue="ordered"'), null, 'other queues have no such series');
select is((m ->> 'omitted') || ' ' || (m #>> '{groups,0,outcomes,failed}'), '1 15', 'the limit keeps the group that fails')
from queen.metrics_jobs_v1(1) as m;

create function pg_temp.tenant() returns text language sql as $$ select '11111111-1111-1111-1111-111111111111' $$;
create function pg_temp.theirs(p_name text) returns text language sql as $$ select queen.name_stored_v1(pg_temp.tenant(), p_name) $$;
select is(pg_temp.failing(), '[15]', 'its tenant is told');
select set_config('queen.scope', pg_temp.tenant(), false), pg_temp.make(pg_temp.theirs('q')) \g /dev/null
select is(pg_temp.failing(), '[]', 'but no other tenant with a queue of that name');
select is(pg_temp.sample(format('queen_jobs{queue="q",tenant="%s",group="g",state="completed"}', pg_temp.tenant())), 1::bigint,
          'whose series are its own');
select is(pg_temp.sample('queen_jobs_recent{queue="q",group="g",outcome="failed"}'), 15::bigint, 'a measurement covers all tenants, whoever asks for it');

select finish();
