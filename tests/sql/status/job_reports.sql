-- Reports read each open job once or twice, and nothing of the jobs that are only stored, finished or cancelled.
\ir ../helpers.psql
select no_plan();

create function pg_temp.jobs(p_queue text) returns uuid language sql as $$ select pg_temp.pid(p_queue, queen.job_partition_name_v1()) $$;
-- A job queue in segments of 100. Both groups have passed all but the last segment. Their oldest p_open jobs wait for a retry,
-- and a tenth of the others is cancelled.
create function pg_temp.fill(p_queue text, p_stored int, p_open int) returns void language plpgsql as $$
begin
    perform pg_temp.configure(p_queue, '{"profile": "jobs", "maxSize": 2000000, "dedupWindowSeconds": 0}');
    perform pg_temp.push(p_queue, queen.job_partition_name_v1(), array(select 'j' || n from generate_series(1, 100) as n));
    perform pg_temp.pop(p_queue, 'w', 1, p_group => g, p_auto => true) from unnest('{g,h}'::text[]) as g;
    insert into queen.log_segments
    select (jsonb_populate_record(s, jsonb_build_object('base_offset', n, 'end_offset', n + 99))).*
    from queen.log_segments s, generate_series(100, p_stored - 1, 100) as n where s.partition_id = pg_temp.jobs(p_queue);
    update queen.log_partitions set last_offset = p_stored - 1 where id = pg_temp.jobs(p_queue);
    update queen.log_consumers set committed = p_stored - 101, total_consumed = p_stored - 100, jobs_floor = now()
    where partition_id = pg_temp.jobs(p_queue);
    insert into queen.log_jobs (group_id, partition_id, "offset", due_at, ended_at, attempts, failures, last_error)
    select g.id, k.id, n, case when n < p_open then now() + interval '1 hour' + n * interval '1 ms' else 'infinity' end, now(), 1, 1, 'broke'
    from queen.log_catalog_v1(pg_temp.jobs(p_queue)) as k
    join queen.log_groups g on g.queue_id = k.queue_id
    cross join generate_series(0, p_stored - 101) as n
    where n < p_open or n % 10 = 0
    order by g.id, n;
end $$;

create temp table calls (what text, statement text, answer text);
insert into calls values
    ('depth', $$select queen.queue_depth_v1(%L, '', 9, 0)::json ->> 'waitingRetries'$$, 'open'),
    ('the queue', $$select (queen.queue_get_v1(%L, 9, 0)::json #>> '{totals,pending}')::int - 100$$, 'open'),
    ('the list of queues', $$select (queen.queues_list_v2(%L, 'pending', 9, 0, true)::json #>> '{queues,0,messages,pending}')::int - 100$$, 'open'),
    ('the groups', $$select (queen.groups_list_v2(%L, '', '', '', 9, 0, false)::json #>> '{0,totalLag}')::int - 100$$, 'open'),
    ('why', $$select ((entry::json ->> 'total')::int - 2) / 2 from queen.why_queue_v1(%L, '', '', 20, 0, p_metadata => true, p_by_cause => false, p_cause => '') where head is null$$, 'open'),
    ('maxSize', $$select pending - 100 from queen.queue_room_look_v1(array[%L], '{2000000}', '{0}', '{}', '{}')$$, 'open'),
    ('a dry run of a seek', $$select (queen.group_seek_preview_v1('g', %L, '', null, p_offset => null)::json ->> 'skipped')::int - 100$$, 'open'),
    ('the leases', $$select queen.leases_list_v1(%L, 9, 0)::json ->> 'total'$$, '0'),
    ('a page of timers', $$select count(blob) from queen.log_timers_page_v2(%L, '', 20)$$, '20'),
    ('a job', $$select status from queen.message_detail_v1(queen.job_id_v1(pg_temp.jobs(%L), 7), 'hash', null)$$, 'retrying');
insert into calls
select 'messages that are ' || s, format($$select count(*) filter (where status = %L) from queen.messages_list_v1(%%L, '', '', '', %1$L, null, null, 20, 0, p_to_offset => null)$$, s),
       case when s = 'processing' then '0' else '20' end
from unnest('{pending,processing,retrying,completed,cancelled}'::text[]) as s;

create function pg_temp.buffers() returns numeric language sql as $$
    select sum(pg_stat_get_xact_blocks_fetched(c.oid)) from pg_class c where c.relnamespace = 'queen'::regnamespace $$;
create function pg_temp.cost(p_sql text, out buffers numeric, out answer text) language plpgsql as $$
begin
    buffers := pg_temp.buffers();
    execute p_sql into answer;
    buffers := pg_temp.buffers() - buffers;
end $$;
create function pg_temp.costs(p_queue text, p_open int) returns table (what text, buffers numeric, correct boolean) language sql as $$
    select c.what, m.buffers, m.answer = replace(c.answer, 'open', p_open::text) from calls c, pg_temp.cost(format(c.statement, p_queue)) as m $$;
create function pg_temp.compare(p_when text) returns setof text language sql as $$
    select ok(b.correct and s.correct and o.correct and s.buffers <= 1.5 * b.buffers and o.buffers <= 1.5 * b.buffers + 4000 / 5,
              format('%s, %s: %s buffers, %s with more stored, %s with 4,000 more open rows', b.what, p_when, b.buffers, s.buffers, o.buffers))
    from pg_temp.costs('base', 100) as b join pg_temp.costs('stored', 100) as s using (what) join pg_temp.costs('open', 2100) as o using (what) $$;

\o /dev/null
select pg_temp.fill('base', 3000, 100), pg_temp.fill('stored', pg_temp.sized(100000, 1000000), 100), pg_temp.fill('open', 3000, 2100);
select pg_temp.costs('base', 100);
\o
select pg_temp.compare('without statistics');
analyze;
select pg_temp.compare('with statistics');

select unnest(array[
    cmp_ok(s.buffers, '<=', 1.5 * b.buffers, 'what a removal would redeliver is counted without reading the cancelled jobs that the group has passed'),
    is(s.answer::int, pg_temp.sized(100000, 1000000) - 200, 'and includes them')])
from (values ($$select max(r.redelivered) from queen.queues q, queen.why_removals_v1(q.id, true) as r where q.name = %L$$)) as c (statement),
     pg_temp.cost(format(c.statement, 'base')) as b, pg_temp.cost(format(c.statement, 'stored')) as s;

select queen.queue_metrics_rollup_v1(0) \g /dev/null
select is((select c.pending from queen.backlog_changes c join queen.queues q on q.id = c.queue_id where q.name = 'open'), 2200::bigint,
          'the backlog history counts a retry once');
select is((queen.overview_v1()::json #>> '{messages,pending}')::int, 2600, 'and so does the overview');

-- One group has cancelled its next three jobs, and the other the second of them.
insert into queen.log_jobs (group_id, partition_id, "offset", due_at)
select g.id, k.id, n, 'infinity'
from queen.log_catalog_v1(pg_temp.jobs('base')) as k join queen.log_groups g on g.queue_id = k.queue_id, generate_series(2900, 2902) as n
where g.consumer_group = 'g' or n = 2901;
select is(pg_temp.rows($$select consumer_group, lag, unread, head from queen.cursor_lag_v1(pg_temp.jobs('base')) order by 1$$),
          '(g,197,97,2903) (h,199,99,2900)', 'a job that is cancelled ahead of the cursor is not pending');
select is((select pending from queen.partition_load_v2(pg_temp.jobs('base'))), 199::bigint, 'in the queue, once every group has cancelled it');
select is(pg_temp.rows($$select "offset" from queen.messages_list_v1('base', '', '', '', 'cancelled', null, null, 2, 0, p_to_offset => null)$$), '(2901) (2890)',
          'and only then its status is cancelled');
select is(queen.group_seek_preview_v1('g', 'base', '', null, p_offset => null)::json ->> 'skipped', '197', 'a seek does not count it as skipped');
select is(pg_temp.rows($$select g.consumer_group, h.messages from queen.why_holds_back_v1(pg_temp.jobs('base')) as h
                         join queen.log_groups g on g.id = h.group_id where h.messages > 0$$), '(h,2)', 'the other group holds it back');

\o /dev/null
select pg_temp.configure('unread', '{"profile": "jobs"}'), pg_temp.push('unread', queen.job_partition_name_v1(), '{a,b}');
select pg_temp.hurry(), pg_temp.upkeep();
select queen.job_cancel_v1(queen.job_group_v1(q.id, null), pg_temp.jobs('unread'), '{0}', p_state => null) from queen.queues q where q.name = 'unread';
select pg_temp.upkeep();
\o
select is((select (queen.queue_depth_v1(q.name, '', 9, 0)::json ->> 'pending') || ' ' || (s.value ->> 2)
           from queen.queues q, jsonb_array_elements(queen.metrics_backlog_v1(99, 99) -> 'series') as s
           where q.name = 'unread' and s.value ->> 0 = q.id::text), '1 1', 'nor is a job that is cancelled in a resting queue without a group');

select finish();
