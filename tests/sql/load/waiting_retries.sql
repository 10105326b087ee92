-- Reports do not read the retries that the roll-up has tallied, and stay exact whatever happens to them.
\ir ../helpers.psql
select no_plan();

create function pg_temp.jobs() returns uuid language sql as $$
    select pg_temp.pid('q', queen.job_partition_name_v1()) $$;
create function pg_temp.g() returns queen.log_groups language sql as $$ select * from queen.log_groups $$;
create function pg_temp.run(p_worker text, p_count int) returns void language sql as $$
    select pg_temp.push('q', queen.job_partition_name_v1(),
                        array(select gen_random_uuid()::text from generate_series(1, p_count)));
    select pg_temp.pop('q', p_worker, p_count, p_count) $$;
create function pg_temp.fail(p_count int) returns void language sql as $$
    select pg_temp.run('w', p_count);
    update queen.log_jobs set leased_at = null, ended_at = now(), failures = 1, due_at = now() + interval '1 hour'
    where worker_id = 'w' and leased_at is not null $$;
create function pg_temp.settle(p_worker text, p_offset bigint, p_status text) returns void language sql as $$
    select queen.job_ack_v1(j.partition_id, 'g', p_worker, array[p_offset], array[j.hash], array[p_status],
                            null, '{3600000}')
    from queen.log_jobs j where j."offset" = p_offset $$;
create function pg_temp.reads(p_call text) returns numeric language plpgsql as $$
declare
    c_read constant text := $q$select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class
                               where relname ~ '^log_jobs'$q$;
    v_before numeric;
    v_after numeric;
begin
    execute c_read into v_before;
    execute 'select * from queen.' || p_call;
    execute c_read into v_after;
    return v_after - v_before;
end $$;

\o /dev/null
select pg_temp.configure('q', '{"profile": "jobs", "dedupWindowSeconds": 0}');
select pg_temp.fail(10), pg_temp.run('running', 5), pg_temp.fail(1000), pg_temp.fail(200);
select queen.queue_metrics_rollup_v1(0);
vacuum queen.log_jobs;
create temp table costs as select call, pg_temp.reads(call) as few from unnest(array[
    'overview_v1()', $$overview_activity_v1(0, '')$$, 'attention_v1(10, 0, false)', $$why_queue_v1('q', '', '', 20, 0, true, false, '')$$,
    'queue_leases_v1((pg_temp.g()).queue_id)', 'metrics_jobs_v1(10)', 'metrics_backlog_v1(10, 10)']) as call;
select pg_temp.fail(900), pg_temp.fail(900), queen.queue_metrics_rollup_v1(0);
vacuum queen.log_jobs;
\o
select cmp_ok(pg_temp.reads(call), '<=', few + 10, call || ' reads as much beside more retries') from costs;

create function pg_temp.figures() returns text language sql as $$
    select row(l.*, c.*, array(select queen.jobs_move_v1(p, c.cursor, c.group_id, target, drops)
                               from queen.log_partition_v1(pg_temp.jobs()) as p,
                                    unnest('{-1,100,9000}'::int[]) as target, unnest('{t,f}'::bool[]) as drops))::text
    from queen.partition_load_v2(pg_temp.jobs()) as l, queen.cursor_lag_v1(pg_temp.jobs()) as c $$;
-- The change alters the figures, and they are those of a count without a tally.
create function pg_temp.is_exact(p_what text, p_change text, p_keeps boolean default false)
returns text language plpgsql as $$
declare
    c_before constant text := pg_temp.figures();
    v_after text;
    v_kept boolean;
begin
    perform queen.retry_tallies_renew_v1();
    assert exists (select from queen.retry_tallies);
    execute p_change;
    v_after := nullif(pg_temp.figures(), c_before);
    v_kept := pg_temp.reads('overview_v1()') < 1000;
    delete from queen.retry_tallies;
    return is(v_kept || v_after, p_keeps || pg_temp.figures(), 'exact after ' || p_what);
end $$;
select pg_temp.is_exact('new failures', 'select pg_temp.fail(7)', true);
select pg_temp.is_exact('a completion', $$select pg_temp.settle('running', 10, 'completed')$$, true);
select pg_temp.is_exact('a nack', $$select pg_temp.settle('running', 11, 'failed')$$, true);
select pg_temp.is_exact('an ack of a waiting retry', $$select pg_temp.settle('', 20, 'completed')$$);
select pg_temp.is_exact('a cancel', $$select queen.job_cancel_v1(pg_temp.g(), pg_temp.jobs(), '{21}', p_state => null)$$);
select pg_temp.is_exact('a run', $$select queen.job_run_v1(pg_temp.g(), pg_temp.jobs(), '{22}')$$);
select pg_temp.is_exact('the delivery of a retry', $$select pg_temp.pop('q', 'again', 1, 1)$$, true);
select pg_temp.is_exact('retention', 'select queen.log_retention_cut_v1(pg_temp.jobs(), now(), null, 1)');
select pg_temp.is_exact('the end of a pause', $$update queen.retry_tallies set valid_until = now();
                                                update queen.log_jobs set due_at = now() where "offset" = 30$$);
select pg_temp.is_exact('a seek', $$select queen.jobs_seek_v1(c, (pg_temp.g()).id, 2900)
                                    from queen.log_cursor_v1(pg_temp.jobs(), 'g') as c$$);

select is(array(select head from queen.why_rows_v1((pg_temp.g()).id, pg_temp.jobs(), '-infinity', now(), null, 3)),
          '{11,15,16}', 'why shows the oldest failures first');

select finish();
