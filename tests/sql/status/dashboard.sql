-- What the dashboard reads: findings, the timers of all queues, leases, waiting polls and the causes of dead letters.
\ir ../helpers.psql
select no_plan();

create function pg_temp.tenant() returns text language sql as $$ select '11111111-1111-1111-1111-111111111111' $$;
create function pg_temp.theirs(p_name text) returns text language sql as $$ select queen.name_stored_v1(pg_temp.tenant(), p_name) $$;
-- Some fields of each element of a list in an answer.
create function pg_temp.fields(p_answer text, p_list text, variadic p_fields text[]) returns text language sql as $$
    select coalesce(string_agg((select string_agg(e.value ->> f, ' ') from unnest(p_fields) as f), ', '), '')
    from json_array_elements(p_answer::json -> p_list) as e $$;
create function pg_temp.findings() returns text language sql as $$
    select pg_temp.fields(queen.attention_v1(50, 0, p_by_cause => false), 'findings', 'state', 'queue', 'consumerGroup', 'count') $$;
create function pg_temp.timer(p_queue text, p_key text, p_in interval default '1 day') returns void language sql as $$
    insert into queen.log_timers (queue, timer_key, partition, deliver_at, visible_at, txn, message_id, hash, blob, created_at, updated_at)
    values (p_queue, p_key, 'p', now() + p_in, now() + p_in, 't', gen_random_uuid(), 'h', 'b', now() - interval '1 day', now() - interval '1 day') $$;

\o /dev/null
select pg_temp.push(q, 'p', '{a,b,c}'), pg_temp.pop(q, 'w', 2, p_lease => 900)
from unnest(array['loop', 'slow', 'late', 'delayed', 'full', 'paused', 'resting', 'dead', pg_temp.theirs('late')]) as q;
select pg_temp.configure('full', '{"maxSize": 4}'), pg_temp.configure('empty', '{"paused": true}'), pg_temp.timer('unborn', 'a');
select pg_temp.expire('loop'), pg_temp.pop('loop', 'w', 2, p_lease => 900);
\o
select is(pg_temp.findings(), '', 'work in progress, one expiry, a limit that is not reached and an empty paused queue need no attention');

\o /dev/null
select pg_temp.expire('loop'), pg_temp.push('loop', 'other', '{x}'), pg_temp.age('loop', 'other', '1 hour');
update queen.log_consumers set expiries_since_late_ack = 0 where partition_id = pg_temp.pid('slow');
select pg_temp.configure('delayed', '{"delayedProcessing": 600}'), pg_temp.configure('full', '{"maxSize": 3}'),
       pg_temp.configure('paused', '{"paused": true}');
select pg_temp.age(q, 'p', '11 minutes') from unnest(array['late', 'delayed', 'paused', 'resting', pg_temp.theirs('late')]) as q;
update queen.queues set paused_groups = '{g}' where name = 'resting';
select pg_temp.ack('dead', 'w', 'a:dlq'), pg_temp.file('dead', 'w', 0);
select pg_temp.timer('unborn', 'b', '-1 minute'), pg_temp.timer(pg_temp.theirs('x'), 'a', '-1 minute');
update queen.log_timers set visible_at = now() + interval '50 seconds' where timer_key = 'b'; -- it failed to fire
insert into queen.schedules (queue, key, every_seconds, partition, payload, next_at) values ('unborn', 's', 60, 'p', '1', now() - interval '1 minute');
insert into queen.system_state (key, value) values ('maintenance_mode', '{"enabled": true}') on conflict (key) do update set value = excluded.value;
\o
select is(pg_temp.findings(), 'push_maintenance, crash_loop loop g 3, full full 3, timers_overdue unborn 1, schedules_overdue unborn 1, '
          'slow_consumer slow g 3, lagging late g 3, paused paused 3, group_paused resting g 3, dead_letters dead 1',
          'each fault is found once, most urgent first');
select is(pg_temp.fields(queen.attention_v1(1, 2, p_by_cause => false), 'findings', 'state') || (queen.attention_v1(1, 2, p_by_cause => false)::json ->> 'total'), 'full10', 'a page of them');
update queen.log_dlq set failed_at = now() - interval '61 minutes';
select unalike(pg_temp.findings(), '%dead_letters%', 'old dead letters are no news');

select pg_temp.timer('a', k) from unnest('{1,2,3}'::text[]) as k \g /dev/null
create function pg_temp.timers(p_queue text, p_key text, p_after_queue text, p_after_key text, p_limit int) returns text language sql as $$
    select string_agg(concat(entry::json ->> 'queue', ' ', entry::json ->> 'timerKey'), ', ') filter (where ordinality <= p_limit)
           || case when count(*) > p_limit then ' and more' else '' end
    from queen.timers_list_v1(p_queue, p_key, p_after_queue, p_after_key, p_limit) with ordinality $$;
select is(pg_temp.timers('', '', '', '', 5), 'a 1, a 2, a 3, unborn a, unborn b', 'the timers of all queues, also of one that does not exist');
select is(pg_temp.timers('', '', '', '', 3), 'a 1, a 2, a 3 and more', 'a page that ends with its queue');
select is(pg_temp.timers('', '', 'a', '2', 2), 'a 3, unborn a and more', 'a page that spans two');
select is(pg_temp.timers('a', '', 'a', '1', 9) || ' | ' || pg_temp.timers('', 'b', '', '', 9), 'a 2, a 3 | unborn b', 'by queue, and by key');

select pg_temp.timer(pg_temp.theirs('x'), 'b'), set_config('queen.scope', pg_temp.tenant(), false) \g /dev/null
select is(pg_temp.findings(), 'push_maintenance, timers_overdue x 1, lagging late g 3', 'a tenant gets its own findings');
select is(pg_temp.timers('', '', '', '', 9) || ' | ' || pg_temp.timers('', '', 'x', 'a', 9), 'x a, x b | x b', 'and its own timers');
reset queen.scope;

select pg_temp.pop('late', 'w2', 1, p_group => 'h', p_lease => 900) \g /dev/null
update queen.log_consumers set lease_acquired_at = now() - interval '1 hour' where consumer_group = 'h';
select is(pg_temp.fields(queen.leases_list_v1('late', 9, 0), 'leases', 'consumerGroup', 'partition', 'messages'), 'h p 1, g p 2', 'leases, oldest first');
select is(queen.leases_list_v1('loop', 9, 0)::json ->> 'total', '0', 'an expired one does not run');

select queen.parked_add_v1('h', 1, '{late}', '{5}', '{g}', '{f}'), queen.parked_add_v1('h', 1, '{late,late}', '{1,1}', '{g,g}', '{f,f}'),
       queen.parked_add_v1('h', 2, '{late}', '{1}', '{g}', '{f}'), queen.parked_add_v1('h', 3, '{late}', '{7}', '{g}', '{f}'),
       queen.parked_add_v1('h', 3, '{}', '{}', '{}', '{}'), queen.parked_add_v1('dead', 4, '{late}', '{9}', '{g}', '{f}') \g /dev/null
update queen.parked_minute set minute = minute - interval '2 minutes' where host = 'dead';
select matches(pg_temp.fields(queen.queues_list_v2('late', '', 9, 0, true), 'queues', 'pushed', 'consumed', 'waitingPolls', 'leases', 'oldestLeaseSeconds'),
               '^3 0 3 2 36\d\d$', 'a queue has the last count of each living worker, and the age of its oldest lease');

select is(queen.dlq_cause_v1(error), cause, cause) from (values
    (E' order-4711 of 550e8400-e29b-41d4-a716-446655440000 failed.\r\n at 1', '<*> of <*> failed.'),
    ('no answer from 10.0.0.7:5432 after 1.5s, at 2026-01-02T03:04:05.678+01:00', 'no answer from <*> after <*>, at <*>'),
    ('<ann.lee+x@example.com> is unknown', '<<*>> is unknown'),
    ('订单4711失败', '订单<*>失败'),
    (repeat('7', 90) || repeat(' ab', 60), rtrim(left('<*>' || repeat(' ab', 60), 120))),
    (E' \n', '(no reason)')) as v (error, cause);

-- Neither a poll nor a page reads timers that are not due, or a neighbour's.
create function pg_temp.buffers() returns numeric language plpgsql as $$
declare
    c_count constant text := $q$select sum(pg_stat_get_xact_blocks_fetched(oid)) from pg_class where relnamespace = 'queen'::regnamespace$q$;
    v_before numeric;
    v_after numeric;
begin
    execute c_count into v_before;
    perform queen.attention_v1(50, 0, p_by_cause => false), queen.timers_list_v1('', '', '', '', 25), queen.timers_list_v1('', 'none', '', '', 25);
    execute c_count into v_after;
    return v_after - v_before;
end $$;
create function pg_temp.grow(p_from int, p_to int) returns void language sql as $$
    select count(pg_temp.timer(q, 'k' || n)) from generate_series(p_from, p_to) as n, unnest(array['many', pg_temp.theirs('many')]) as q;
    insert into queen.log_dlq (partition_id, consumer_group, "offset", error)
    select (select pg_temp.pid('dead')), 'g', n, 'e' from generate_series(p_from, p_to) as n $$;
select pg_temp.grow(1, 100) \g /dev/null
select pg_temp.buffers() as small \gset
select pg_temp.grow(101, 3000) \g /dev/null
select cmp_ok(pg_temp.buffers(), '<', 1.2 * :small, 'thirty times the timers and dead letters cost the same');

select count(pg_temp.timer(q, 'k' || n, '-1 hour')) from pg_temp.theirs('overdue') as q, generate_series(1, 10000) as n \g /dev/null
insert into queen.schedules (queue, key, every_seconds, partition, payload, next_at)
select q, 's' || n, 60, 'p', '1', now() - interval '1 hour' from pg_temp.theirs('overdue') as q, generate_series(1, 10000) as n;
select alike(pg_temp.findings(), '%timers_overdue unborn 1, schedules_overdue unborn 1%', 'a neighbour''s overdue work hides nothing');

select * from finish();
