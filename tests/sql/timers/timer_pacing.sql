-- A fire says when a pause for the sake of a larger batch must end. The pause here is an hour, so no timing decides.
\ir ../helpers.psql
select no_plan();
begin;

create function pg_temp.set(p_op text, p_key text, p_minutes int) returns text language sql as $$
    select a.status from queen.log_timers_apply_v1(array[p_op], '{q}', array[p_key], '{p}', array[p_minutes * 60000000::bigint], array[p_key::bytea],
                                                   array[gen_random_uuid()], array[pg_temp.hash(p_key)], '{x}',
                                                   case when p_op <> 'push' then clock_timestamp() end) as a $$;
-- The minutes until the next timer, and until the pause must end.
create function pg_temp.fire(p_limit int default 100) returns text language sql as $$
    select format('%s %s', ceil(f.next_us / 600e6) * 10, coalesce(ceil(f.prompt_us / 600e6) * 10, -1))
    from queen.log_timers_fire_v2(p_limit, p_pace_ms => 3600000, p_ahead_ms => null) as f where f.queue is null $$;

select pg_temp.set('push', 'a', 10), pg_temp.set('push', 'b', 20), pg_temp.set('push', 'c', 40), pg_temp.set('schedule', 'far', 70) \g /dev/null
select is(pg_temp.fire(), '10 -1', 'delayed pushes may wait');
select is(pg_temp.fire(3), '10 40', 'a full batch does not wait');
select pg_temp.set('schedule', 'timer', 30) \g /dev/null
select is(pg_temp.fire(), '10 30', 'a timer of the timer routes does not wait');
select pg_temp.set('reschedule', 'b', 20) \g /dev/null
select is(pg_temp.fire(), '10 20', 'nor does a delayed push that the timer routes have set again');

select pg_temp.set('push', 'now', 0) \g /dev/null
select isnt(queen.timers_prompt_at_v1('-infinity', clock_timestamp(), 100), null, 'nor does a push whose time has passed');
select pg_temp.fire() \g /dev/null

update queen.log_timers set visible_at = now() - interval '1 second' where timer_key in ('a', 'c');
select is(pg_temp.fire(1), '0 0', 'what a full batch leaves does not wait');

select * from finish();
rollback;
