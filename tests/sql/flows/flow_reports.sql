-- What the reports on flows answer and cost, at two sizes.
\ir ../sessions.psql
select no_plan();

create function pg_temp.queue(p_name text) returns uuid language sql as $$ select id from queen.queues where name = p_name $$;
create function pg_temp.hold(p_queue text, p_prefix text, p_count int, p_after text, p_own_keys boolean) returns void language sql as $$
    with timers as (
        insert into queen.log_timers (queue, timer_key, partition, deliver_at, visible_at, txn, message_id, hash, blob, created_at, updated_at, in_flow)
        select p_queue, p_prefix || n, 'Default', now() - n * interval '1 ms', 'infinity', (p_prefix || n)::bytea, gen_random_uuid(),
               pg_temp.hash(p_prefix || n), 'x', now(), now(), true
        from generate_series(1, p_count) as n returning *
    )
    insert into queen.flow_jobs (message_id, key, state, kind, due_at, concurrency, after, queue, timer_key)
    select message_id, p_queue || case when p_own_keys then timer_key else '' end, 'held', 1 + (p_after is not null)::int, deliver_at,
           case when p_after is null then 1 end, p_after, queue, timer_key from timers $$;

-- A key with many held jobs, many keys with a final job, of which a failure blocks the last, and three plain timers.
create function pg_temp.fill(p_queue text, p_jobs int, p_keys int) returns void language sql as $$
    select pg_temp.configure(p_queue, '{"profile": "jobs"}'), pg_temp.hold(p_queue, 'j', p_jobs, null, false),
           pg_temp.hold(p_queue, 'k', p_keys, 'completed', true), pg_temp.hold(p_queue, 'z', 1, 'completed', true);
    insert into queen.flow_jobs (message_id, key, state, kind, due_at, queue, timer_key, ended_at)
    values (gen_random_uuid(), p_queue || 'z1', 'failed', 0, now(), 'gone', 'member', now());
    insert into queen.log_timers (queue, timer_key, partition, deliver_at, visible_at, txn, message_id, hash, blob, created_at, updated_at)
    select p_queue, 'jt' || n, 'Default', now() + '1 hour', now() + '1 hour', 't', gen_random_uuid(), pg_temp.hash('t'), 'x', now(), now()
    from generate_series(1, 3) as n $$;

create temp table calls (what text, sql text, answer text, small numeric);
insert into calls values
    ('a page of a key', $$select count(source) || (min(status) filter (where next_after is null)::jsonb - 'key')::text
                          from queen.job_flow_page_v1('q', '', '', 50)$$, '50{"held": 10000, "open": 0, "failed": 0, "atLeast": ["held"]}'),
    ('its last page', $$select count(source) from queen.job_flow_page_v1('q', 'held', 'held.1.9999999999999999.' || repeat('0', 32), 50)$$, '0'),
    ('a failure without a queue', $$select txn = 'member' from queen.job_flow_page_v1('qz1', 'failed', '', 50) offset 1$$, 'true'),
    ('a page of held jobs', $$select count(source) from queen.job_page_v1(pg_temp.queue('q'), null, '{held}', null, null, null, 50, p_partition => '', p_cause => '')
                              where status ~ 'waitsFor'$$, '50'),
    ('a page of scheduled jobs', $$select count(source) from queen.job_page_v1(pg_temp.queue('q'), null, '{scheduled}', null, null, null, 50, p_partition => '', p_cause => '')$$, '3'),
    ('the counts', $$select scheduled from queen.job_counts_v1(pg_temp.queue('q'), null)$$, '3'),
    ('the delayed messages of SQS', $$select queen.sqs_queue_describe_v1('q', '["All"]')::json ->> 'ApproximateNumberOfMessagesDelayed'$$, '10003'),
    ('the depth', $$select queen.queue_depth_v1('q', '', 1, 0)::json ->> 'held'$$, '10000'),
    ('the depth of another queue', $$select queen.queue_depth_v1('plain', '', 1, 0) ~ 'held'$$, 'false'),
    ('the metrics', $$select jsonb_path_query_array(queen.metrics_jobs_v1(10), '$.groups[*].states.held')$$, '[10000]'),
    ('the page of timers', $$select string_agg(timer_key, ' ') from queen.log_timers_page_v2('q', 'jt1', 50)$$, 'jt2 jt3'),
    ('the list of all timers', $$select count(*) from queen.timers_list_v1('', '', '', '', 50)$$, '3'),
    ('the count of timers', $$select queen.log_timers_count_v1('q', 'j')$$, '3'),
    ('why', $$select entry::json #>> '{findings,0,flowKey}' from queen.why_queue_v1('q', '', '', 5, 0, p_metadata => true, p_by_cause => false, p_cause => '')$$, 'qz1'),
    ('attention', $$select jsonb_path_query_array(queen.attention_v1(10, 0, p_by_cause => false)::jsonb, '$.findings[*].state')$$, '["flow_blocked"]'),
    ('the last look of a runner without flows', $$select queen.job_flows_releasing_v1('plain', 'g')$$, 'false');

create function pg_temp.buffers(p_sql text) returns numeric language plpgsql as $$
declare
    v_plan json;
begin
    execute p_sql;
    execute 'explain (analyze, buffers, timing off, format json) ' || p_sql into v_plan;
    return (v_plan #>> '{0,Plan,Shared Hit Blocks}')::numeric + (v_plan #>> '{0,Plan,Shared Read Blocks}')::numeric;
end $$;
create function pg_temp.answer(p_sql text, out answer text) language plpgsql as $$ begin execute p_sql into answer; end $$;

set jit = off;
set statement_timeout = 0;
alter table queen.log_timers set (autovacuum_enabled = false);
alter table queen.flow_jobs set (autovacuum_enabled = false);
select pg_temp.configure('plain', '{"profile": "jobs"}'), pg_temp.fill('q', 10001, 100) \g /dev/null
truncate queen.flow_changes;
vacuum queen.log_timers, queen.flow_jobs;
select is(pg_temp.answer(sql), answer, what) from calls;
select is((select array[messages, timers] from queen.tenants_list_v1()), '{10102,3}', 'a tenant''s held jobs are messages');
select is(queen.job_flows_releasing_v1('q', 'g'), false, 'no key moves');
insert into queen.flow_changes (key) values ('qz1');
select is(queen.job_flows_releasing_v1('q', 'g'), true, 'until one has a change');
select gen_random_uuid() as tenant \gset
select pg_temp.configure(queen.name_stored_v1(:'tenant', 'q'), '{"profile": "jobs"}') \g /dev/null
select queen.push_flow_as(:'tenant', 'q', '{}'::jsonb, '{"key": "new"}') \g /dev/null
select is(array[queen.flow_counts_v1(queen.name_stored_v1(:'tenant', 'new')) ->> 'held', queen.flow_counts_v1('new') ->> 'held'], '{1,0}',
          'a job in the outbox counts as held, for its tenant');
update calls set small = pg_temp.buffers(sql);

select pg_temp.hold('q', 'jj', pg_temp.sized(20000, 100000), null, false), pg_temp.hold('q', 'kk', 1000, 'completed', true) \g /dev/null
truncate queen.flow_changes;
vacuum queen.log_timers, queen.flow_jobs;
select cmp_ok(pg_temp.buffers(sql), '<=', small * 1.4 + 20, what || ' costs the same') from calls;
analyze queen.log_timers, queen.flow_jobs;
select cmp_ok(pg_temp.buffers(sql), '<=', small * 1.4 + 20, what || ' costs the same with statistics') from calls;
select * from finish();
