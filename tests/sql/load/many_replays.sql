-- Reports on a group that has an unread replay in each of many partitions.
\ir ../helpers.psql
select no_plan();
set track_functions = 'all';

-- One unread message in each partition, or with p_replays one replay behind the cursor.
create function pg_temp.fill(p_queue text, p_count int, p_replays boolean) returns void language sql as $$
    select pg_temp.pop(p_queue, 'w');
    select pg_temp.push_wide(p_queue, p_count);
    select pg_temp.pop(p_queue, 'w', 1000, 1000, p_auto => true) from generate_series(1, 3) where p_replays;
    update queen.log_consumers set jobs_floor = now() - interval '1 minute'
    where p_replays and partition_id in (select k.id from queen.log_catalog k join queen.queues q on q.id = k.queue_id where q.name = p_queue);
    insert into queen.log_jobs (group_id, partition_id, "offset", due_at, created_at, copied_at, blob)
    select g.id, k.id, 0, now(), now(), now(), 'old'
    from queen.queues q join queen.log_groups g on g.queue_id = q.id join queen.log_catalog k on k.queue_id = q.id
    where p_replays and q.name = p_queue $$;

-- Calls of functions that are not inlined, each of which starts its own plans.
create function pg_temp.cost(p_sql text, out calls numeric, out reads numeric) language plpgsql as $$
declare
    c_count constant text := $q$select
        (select coalesce(sum(calls), 0) from pg_stat_xact_user_functions where schemaname = 'queen' and funcname ~ '^(job|why_row|replay)'),
        (select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relnamespace = 'queen'::regnamespace)$q$;
    v_calls numeric;
    v_reads numeric;
begin
    execute c_count into v_calls, v_reads;
    execute p_sql;
    execute c_count into calls, reads;
    calls := calls - v_calls;
    reads := reads - v_reads;
end $$;

create temp table reports (name, sql) as values
    ('the figures of the queue list', 'select queen.queue_load_v1(array(select id from queen.queues where name = %L))'),
    ('why', $$select count(*) from queen.why_queue_v1(%L, '', '', 10, 0, false, false, '')$$),
    ('why by cause', $$select count(*) from queen.why_queue_v1(%L, '', '', 10, 0, false, true, '')$$),
    ('depth', $$select queen.queue_depth_v1(%L, 'g', 10, 0)$$),
    ('the lag of the group list', 'select sum(c.lag), min(c.oldest) from queen.queues q, queen.log_active_v1(q.id) as a, queen.cursor_lag_v1(a.id) as c where q.name = %L');
select pg_temp.fill('small', 20, true), pg_temp.fill('large', 200, true), pg_temp.fill('unread', 200, false) \g /dev/null
set enable_seqscan = off;
create temp table costs as
select name, queue, c.* from reports, unnest('{small,large,unread}'::text[]) as queue, pg_temp.cost(format(sql, queue)) as c;
select cmp_ok(large.calls, '<=', small.calls, name || ' calls no function for each partition')
from costs small join costs large using (name) where small.queue = 'small' and large.queue = 'large';
select cmp_ok(large.reads, '<=', 2 * unread.reads, name || ' reads about as much as for unread messages')
from costs unread join costs large using (name) where unread.queue = 'unread' and large.queue = 'large';
select cmp_ok(calls, '<', 20::numeric, 'nor do the metrics') from pg_temp.cost('select queen.metrics_backlog_v1(100, 100)');

-- The inlined counts agree with the general ones, whatever the rows are.
select setseed(0.5) \g /dev/null
insert into queen.log_jobs (group_id, partition_id, "offset", due_at, leased_at, ended_at, copied_at)
select j.group_id, j.partition_id, n,
       case when random() < 0.05 then 'infinity' when random() < 0.5 then now() else now() + interval '1 hour' end,
       case when random() < 0.05 then now() end, case when random() < 0.5 then now() end, case when random() < 0.5 then now() end
from queen.log_jobs j, generate_series(1, case when random() < 0.1 + 0 * j."offset" then 20 else 3 end) as n;
select is_empty($$
    select j.partition_id from queen.log_jobs j, unnest('{2,30}'::bigint[]) as first,
        queen.job_figures_v1(j.partition_id, array[j.group_id], array[first], '{-infinity}') as quick,
        queen.job_figures_scan_v1(j.partition_id, array[j.group_id], array[first], '{-infinity}') as scanned
    where j."offset" = 0 and row(quick.*) is distinct from row(scanned.*)$$, 'the figures agree with a scan');

select finish();
