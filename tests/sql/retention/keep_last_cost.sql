-- Retention reads as much beside 1,200 partitions that retentionKeepLast spares as beside 300. Each statement commits.
\ir ../helpers.psql
select no_plan();

create or replace function queen.upkeep_until_v1(p_started timestamptz, p_found timestamptz) returns timestamptz language sql as $$ select 'infinity'::timestamptz $$;

create temp table cases (queue, options) as values
    ('age', '{"maxWaitTimeSeconds": 60, "retentionKeepLast": 1}'::jsonb),
    ('done', '{"retentionEnabled": true, "completedRetentionSeconds": 60, "retentionKeepLast": 1}');
select pg_temp.configure(queue, options) from cases \g /dev/null

-- Gives each queue these partitions, with one old message each.
create function pg_temp.grow(p_from int, p_to int) returns void language sql as $$
    select pg_temp.push_each(queue, array(select 'p' || n from generate_series(p_from, p_to) as n), 'old') from cases;
    select pg_temp.age(queue, 'p' || n, '1 hour') from cases, generate_series(p_from, p_to) as n $$;
-- A round of the keeper: each rule goes on until a step has done nothing.
create function pg_temp.retain() returns void language plpgsql as $$
begin
    for step in 1 .. 100 loop
        exit when queen.log_retention_expired_v1(100, 1000) = 0;
    end loop;
    for step in 1 .. 100 loop
        exit when queen.log_retention_completed_v1(1000, 1000) = 0;
    end loop;
end $$;
create function pg_temp.reads(p_sql text, p_table text default '%') returns numeric language plpgsql as $$
declare
    c_count constant text := $q$select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relnamespace = 'queen'::regnamespace and relname like $1$q$;
    v_before numeric;
    v_after numeric;
begin
    execute c_count into v_before using p_table;
    execute p_sql;
    execute c_count into v_after using p_table;
    return v_after - v_before;
end $$;

create temp table calls (name, sql) as values
    ('an idle round', 'select pg_temp.retain()'),
    ('the cleanup', 'select queen.log_partitions_cleanup_v1(100, 30)'),
    ('the time of the oldest message', 'select queen.queue_idle_oldest_v1(id) from queen.queues'),
    ('a round after a push', $$select pg_temp.push('age', 'p1', array[gen_random_uuid()::text]), pg_temp.age('age', 'p1', '1 hour'), pg_temp.retain()$$);
create temp table costs (name text, partitions int, reads numeric);

-- The statistics date from before the partitions were spared. The first call marks dead index entries.
\o /dev/null
select format('select pg_temp.grow(%s, %s)', first, last), 'analyze', 'select pg_temp.retain()',
       'select pg_temp.reads(sql) from calls', 'select pg_temp.reads(sql) from calls',
       format('insert into costs select name, %s, pg_temp.reads(sql) from calls', 2 * last)
from (values (1, 150), (151, 600)) as sizes (first, last) \gexec
\o
select is(count(*), 1200::bigint, 'every partition has its message') from queen.log_segments;
select cmp_ok(large.reads, '<=', small.reads + 20, format('%s reads no spared partition: %s and %s rows', name, small.reads, large.reads))
from costs small join costs large using (name) where small.partitions < large.partitions;

select pg_temp.configure('age', '{"retentionKeepLast": 2}') \g /dev/null
select cmp_ok(pg_temp.reads('select pg_temp.retain()'), '<', 50::numeric, 'nor does a round after the number is raised');
select pg_temp.push('plain', 'p', '{a}') \g /dev/null
select is(pg_temp.reads($$select pg_temp.push('plain', 'p', '{b}'), pg_temp.push('plain', 'q', '{a}')$$, 'log_spared%'), 0::numeric,
          'a push to another queue reads nothing of them');

select pg_temp.configure('age', '{"retentionKeepLast": 0}') \g /dev/null
select is(queen.log_spared_return_v1(7), 7::bigint, 'they return to the list in bounded steps');
select pg_temp.retain() \g /dev/null
select is(count(*), 603::bigint, 'and one round deletes all that the queue had spared') from queen.log_segments;

select finish();
