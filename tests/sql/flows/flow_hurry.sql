-- The step hurries only while it refills the places of quick jobs from a backlog.
\ir ../sessions.psql
\ir ../flows.psql
select no_plan();

-- An hour stands for the usual 100 ms, so the speed of the machine decides nothing.
create or replace function queen.flows_interval_v1() returns interval language sql immutable as $$
    select interval '1 hour' $$;
-- A round as the keeper runs it.
\set round 'select concat(fired, $$ fired$$, case when prompt_us is not null then $$, hurries$$ end)'
\set round :round ' from queen.log_timers_fire_v2(100, p_pace_ms => 100, p_ahead_ms => null) where queue is null'
-- Lets time pass for the session.
create function pg_temp.wait(p_time interval) returns void language sql as $$
    select set_config(name, (nullif(current_setting(name, true), '')::numeric - extract(epoch from p_time))::text,
                      false)
    from unnest('{queen.flows_looked,queen.flows_refilled}'::text[]) as name $$;
create function pg_temp.round_after(p_time interval, p_round text default :'round') returns text
language plpgsql as $$
declare
    v_outcome text;
begin
    perform pg_temp.wait(p_time);
    execute p_round into v_outcome;
    return v_outcome;
end $$;
-- A queue with one flow, whose first job has just completed.
create function pg_temp.flow(p_queue text, p_flow jsonb, p_waited interval default '6 hours',
                             p_ran interval default '0') returns void language plpgsql as $$
begin
    perform pg_temp.job_queue(p_queue), pg_temp.add(p_queue, p_queue, 1, 4, p_flow);
    update queen.flow_jobs set due_at = due_at - p_waited where queue = p_queue;
    perform pg_temp.rounds(), pg_temp.lease(p_queue), pg_temp.complete(p_queue);
    update queen.flow_jobs set listed_at = listed_at - p_ran where queue = p_queue and state = 'open';
end $$;

select is(pg_temp.round_after('1 hour'), '0 fired', 'an idle broker does not hurry');
select pg_temp.flow('trickle', '{"concurrency": 1}', p_waited => '4 hours') \g /dev/null
select is(pg_temp.round_after('1 hour'), '1 fired', 'nor does one whose jobs wait for a few steps');
select pg_temp.flow('slow', '{"concurrency": 1}', p_ran => '2 hours') \g /dev/null
select is(pg_temp.round_after('1 hour'), '1 fired', 'nor one with a backlog of slow jobs');
select pg_temp.flow('cooling', '{"concurrency": 1, "cooldownSeconds": 3600}') \g /dev/null
select is(pg_temp.round_after('1 hour'), '0 fired', 'nor one whose places cool down');

select pg_temp.flow('chain', '{"after": "completed"}') \g /dev/null
select is(pg_temp.round_after('1 hour'), '1 fired, hurries', 'a chain of quick jobs hurries');
select is(pg_temp.round_after('10 minutes'), '0 fired, hurries', 'the hurry outlasts a step that comes too soon');
select is(pg_temp.round_after('50 minutes'), '0 fired', 'and ends with the usual step');

select pg_temp.flow('quick', '{"concurrency": 1}') \g /dev/null
select is(pg_temp.round_after('1 hour'), '1 fired, hurries', 'a backlog of quick jobs hurries');
select is(pg_temp.on('a', :'round'), '0 fired', 'but not on a second host');
select pg_temp.lease('quick'), pg_temp.complete('quick'), pg_temp.add('plain', '', 1, 10, null) \g /dev/null
select is(pg_temp.round_after('10 minutes'), '11 fired, hurries', 'a hurried round looks, and fires other timers too');
select pg_temp.lease('quick'), pg_temp.complete('quick') \g /dev/null
select is(pg_temp.on('b', :'round'), '1 fired, hurries', 'a host that refills the place takes over');
select is(pg_temp.round_after('1 hour'), '0 fired', 'and the first one stops');

create or replace function queen.flows_interval_v1() returns interval language sql immutable as $$
    select interval '100 ms' $$;
set queen.flows_refilled = '0';
with recursive steps (at) as (
    select timestamptz 'epoch'
    union all
    select queen.flows_hurry_at_v1(at + '3 ms') from steps where at is not null
)
select is(array_agg(extract(milliseconds from at)::int), '{0,16,25,38,54,76,100}', 'a refill adds five steps of 3 ms')
from steps where at is not null;
select is(queen.flows_hurry_at_v1('1969-12-31'), null, 'a clock that is set back ends the hurry');
select * from finish();
