-- The data plane reads nothing of other queues, also with statistics, which give the planner other choices than plans.sql sees.
begin;
\ir helpers.psql
\ir data_plane.psql
select no_plan();

delete from calls where what = 'depth'; -- of all queues
insert into calls (what, sql) values
    ('message to ack', $$select pg_temp.push('t', 'p', array[$2]) || pg_temp.pop('t', 'w') like 'queued%p:%'$$),
    ('transaction with a position', $$select pg_temp.transaction_ack(array[pg_temp.pid('t')], '{null}', pg_temp.hash($2), 'c',
        '[{"queue": "t", "partition": "p", "group": "other", "mode": "all", "offset": 0}]') -> 0 -> 'released'$$),
    ('delayed push', $$select count(*) = 1 from queen.log_timers_apply_v1('{push}', '{t}', array[$2], '{p}', '{9000000000}', array[$2::bytea],
        array[gen_random_uuid()], array[pg_temp.hash($2)], '{x}', null)$$),
    ('push of jobs', $$select pg_temp.push('j', queen.job_partition_name_v1(), array[$2 || 'a', $2 || 'b']) like 'queued%'$$),
    ('claim of one job', $$select take = 1 from queen.log_pop_multi_v1('{j}', '{null}', '{g}', '{1}', '{1}', '{0}', '{w}', '{f}', '{all}', '{""}',
        p_most_bytes => 1000000, p_one_job => true)$$),
    ('fused ack of a job', $$select ordinal = 1 from queen.log_jobs j,
        queen.job_complete_v1('{1}', array[j.partition_id], '{g}', '{w}', '{""}', array[j."offset"], array[pg_temp.hash($2 || 'a')])$$),
    ('claim of jobs', $$select pg_temp.pop('j', 'w') like 'Default:%'$$),
    ('ack of an unstarted job', $$select outcome = 'postponed' from queen.log_jobs j,
        queen.job_ack_v1(j.partition_id, 'g', 'w', array[j."offset"], '{null}', '{retry}', null, null, p_unstarted => '{t}')$$),
    ('claim of that job', $$select pg_temp.pop('j', 'w') like 'Default:%'$$),
    ('counts of a task', $$select c.running = 1 from queen.job_counts_v2((select id from pg_temp.task), 'g', null, true) as c$$),
    ('pause of a task', $$select queen.queue_get_v1('j', 1, 0) || queen.groups_list_v2('j', '', '', '', 10, 0, false) like '%"g"%'$$),
    ('clear of a task', $$select sum(p.jobs + s.changed) = 0 from pg_temp.task q, unnest('{held,scheduled,retrying,ready}'::text[]) as state,
        queen.job_plan_v1(q.id, 'g', state, 'cancel', p_cause => '') as p, queen.job_step_v1('cancel', q.id, 'g', state, null, null, null) as s$$),
    ('ack of a job', $$select outcome = 'completed' from queen.log_jobs j,
        queen.job_ack_v1(j.partition_id, 'g', 'w', array[j."offset"], array[pg_temp.hash($2 || 'b')], '{completed}', null, null)$$);

create function pg_temp.rows_read() returns numeric language sql as $$
    select sum(pg_stat_get_xact_tuples_returned(r.oid))
    from unnest('{queen.queues,queen.consumer_groups_metadata,queen.log_groups,queen.log_catalog}'::regclass[]) as t (oid),
         lateral (select t.oid union all select indexrelid from pg_index where indrelid = t.oid) as r $$;

create function pg_temp.add_queues(p_count int) returns void language sql as $$
    select pg_temp.push(name, 'p', '{a}'), pg_temp.pop(name, 'w') from (select gen_random_uuid()::text from generate_series(1, p_count)) as q (name) $$;

create function pg_temp.round() returns table (what text, read numeric) language plpgsql as $$
declare
    c_ids constant uuid[] := array[pg_temp.pid('q')];
    c_name constant text := gen_random_uuid();
    v_sql text;
    v_done boolean;
begin
    for what, v_sql in select c.what, c.sql from calls c order by c.place loop
        read := pg_temp.rows_read();
        execute v_sql into v_done using c_ids, c_name;
        assert v_done, what;
        read := pg_temp.rows_read() - read;
        return next;
    end loop;
end $$;

-- The calls that read another row for each of 10 new queues. (A round leaves a few old row versions behind.)
create function pg_temp.growing() returns text language plpgsql as $$
declare
    v_before jsonb;
begin
    perform pg_temp.round();
    select jsonb_object_agg(what, read) into v_before from pg_temp.round();
    perform pg_temp.add_queues(10);
    return (select string_agg(format('%s: %s, then %s', what, v_before -> what, read), '; ') from pg_temp.round() where read >= (v_before -> what)::numeric + 10);
end $$;

select pg_temp.configure('j', '{"profile": "jobs"}'), queen.log_provision_v1('{q,j}', array['p', queen.job_partition_name_v1()]),
       pg_temp.pop('q', 'w'), pg_temp.pop('j', 'w') \g /dev/null
create temp table task as select id from queen.queues where name = 'j';
-- The tests' own look-ups of a partition must not count.
set local enable_seqscan = off;
\set analyze 'analyze queen.queues, queen.consumer_groups_metadata, queen.log_groups, queen.log_catalog, queen.log_partitions, queen.log_consumers'
select pg_temp.add_queues(10) \g /dev/null
:analyze;
select is(pg_temp.growing(), null, 'planned with a dozen queues');
select pg_temp.add_queues(100) \g /dev/null
:analyze;
select is(pg_temp.growing(), null, 'planned with over a hundred');

select * from finish();
rollback;
