-- Suspects take turns across sessions, and a claim's cost does not grow with their number.
\ir ../sessions.psql
select no_plan();

-- A queue in which each partition's message has had p_crashes expired leases, and has one more now.
create function pg_temp.crashed(p_queue text, p_count int, p_crashes int, p_scope text)
returns void language plpgsql as $$
begin
    perform pg_temp.configure(
        p_queue, jsonb_build_object('maxDeliveries', 2, 'leaseTime', 600, 'leaseScope', p_scope));
    perform pg_temp.pop(p_queue, 'w');
    if p_scope = 'partition' then
        perform pg_temp.push_wide(p_queue, p_count);
    else
        perform pg_temp.push(
            p_queue, queen.job_partition_name_v1(),
            array(select 'j' || n from generate_series(1, p_count) as n));
    end if;
    while pg_temp.pop(p_queue, 'w', 1000, 1000) !~ '^(wait|nothing)' loop
    end loop;
    update queen.log_consumers consumer
    set lease_expires_at = now() - interval '1 s',
        expiries = row(
            0, p_crashes, p_crashes, 0, false, array[int8range(0, 1)],
            case when p_crashes > 1 then row(1, 3, null, null)::queen.reprieve end)
    where consumer.batch_end is not null and consumer.expiries is null;
    update queen.log_jobs job
    set due_at = now() - interval '1 s',
        alone = true,
        expiries = p_crashes,
        reprieve = case when p_crashes > 1 then row(1, 3, null, null)::queen.reprieve end
    where job.expiries = 0;
    update queen.log_consumers
    set jobs_floor = least(jobs_floor, now() - interval '1 s')
    where jobs_floor is not null;
end $$;

-- 1. Two sessions claim at the same moment.
select pg_temp.crashed('race', 2, 2, 'partition') \g /dev/null
select matches(
    pg_temp.pop('race', 'x', 1, p_partition => 'p1001'), '^wait',
    'a suspect waits while another expiry is unexplained');
select pg_temp.do('a', 'begin') \g /dev/null
update queen.log_groups set turn_sought_at = null;
update queen.log_consumers set expiries.reprieve.waits_until = now()
where (expiries).reprieve.deadline is not null;
select is(
    pg_temp.on('a', $$select pg_temp.pop('race', 'a', 1, p_partition => 'p1002')$$), 'p1002:old',
    'the other one gets the turn');
select matches(
    pg_temp.pop('race', 'x', 1), '^wait', 'a claim beside that one neither waits nor gets a turn');
select pg_temp.do('a', 'commit') \g /dev/null
update queen.log_groups set turn_sought_at = null;
select matches(pg_temp.pop('race', 'x', 1), '^wait', 'nor does a claim after it');

-- 2. A pop reads on behind the suspects that it sends to wait.
select pg_temp.crashed('behind', 100, 2, 'partition') \g /dev/null
select pg_temp.push('behind', 'new', '{fresh}') \g /dev/null
update queen.log_groups set turn_sought_at = clock_timestamp();
select matches(
    pg_temp.pop('behind', 'x', 1) || pg_temp.pop('behind', 'y', 1), 'new:fresh',
    'a new message is served behind a hundred suspects, of which one may get the turn');

-- 3. The line after the clock was set back by an hour.
select pg_temp.crashed('clock', 2, 2, 'partition') \g /dev/null
update queen.log_groups
set turn_sought_at = now() + interval '1 hour', turn_line_ends_at = now() + interval '1 hour'
where queue_id = (select id from queen.queues where name = 'clock');
select pg_temp.pop('clock', 'x', 1) \g /dev/null
select cmp_ok(
    max((expiries).reprieve.waits_until), '<', clock_timestamp() + interval '1 minute',
    'a suspect does not queue behind a time from before the step')
from queen.log_consumers
where partition_id in (
    select catalog.id
    from queen.log_catalog as catalog
    join queen.queues on queues.id = catalog.queue_id
    where queues.name = 'clock'
);

-- 4. The buffers of a verdict.
create function pg_temp.buffers(p_sql text) returns bigint language plpgsql as $$
declare
    v_plan jsonb;
begin
    execute 'explain (analyze, buffers, format json) ' || p_sql into v_plan;
    return (v_plan #>> '{0,Plan,Shared Hit Blocks}')::bigint
        + (v_plan #>> '{0,Plan,Shared Read Blocks}')::bigint;
end $$;

-- The median of five claims. Those of ordered partitions name theirs, as the ready board does.
create function pg_temp.claim_cost(p_queue text, p_scope text) returns bigint language sql as $$
    select percentile_disc(0.5) within group (order by claim.buffers)
    from generate_series(1001, 1005) as n,
         pg_temp.buffers(format(
             'select pg_temp.pop(%L, %L, 1, p_partition => %L)', p_queue, 'c' || n,
             case when p_scope = 'partition' then 'p' || n end)) as claim (buffers) $$;

create temp table loads as
select concat_ws('-', scope, crashes, size) as queue, scope, crashes, size, null::bigint as buffers
from unnest('{partition,message}'::text[]) as scope,
     unnest('{1,2}'::int[]) as crashes,
     unnest(array[200, pg_temp.sized(1000, 10000)]) as size;
select format('select pg_temp.crashed(%L, %s, %s, %L)', queue, size, crashes, scope)
from loads \gexec
vacuum;
select format('update loads set buffers = pg_temp.claim_cost(queue, scope) where queue = %L', queue)
from loads \gexec
select cmp_ok(
    large.buffers, '<', (1.5 * small.buffers)::bigint,
    format('%s: %s buffers, and %s with 200', large.queue, large.buffers, small.buffers))
from loads small
join loads large using (scope, crashes)
where small.size < large.size;

-- 5. In a large group a look is slow, here 200 ms. Two suspects ask a second apart.
select pg_temp.crashed('slow', 2, 2, 'partition') \g /dev/null
create temp sequence looks;
create or replace function queen.suspect_has_company_v1(
    p_group queen.log_groups, p_partition_id uuid, p_offset bigint, p_now timestamptz,
    p_suspects_only boolean
)
returns boolean language sql as $$
    select true from nextval('pg_temp.looks'), pg_sleep(0.2) $$;
create function pg_temp.ask(p_at timestamptz) returns text language sql as $$
    select judged.verdict
    from queen.queues
    join queen.log_groups on log_groups.queue_id = queues.id
    cross join queen.suspect_judge_v1(
        queues, consumer_group, null, null, 3, null, null, row(2, 4, 'infinity', null), p_at
    ) as judged
    where queues.name = 'slow' $$;
select pg_temp.ask(now() - interval '2 s'), pg_temp.ask(now() - interval '1 s') \g /dev/null
select is(currval('pg_temp.looks'), 1::bigint, 'looks take a tenth of the time at most');

select * from finish();
