-- The history of groups: their lag over time, their last ack, and what is purged.
begin;
\ir ../helpers.psql
select no_plan();

-- Measures, and then moves the whole history one minute back.
create function pg_temp.measure() returns void language plpgsql as $$
declare
    v_minute timestamptz;
begin
    perform queen.queue_metrics_rollup_v1(0);
    for v_minute in select minute from queen.group_lag_minutes order by minute loop
        update queen.group_lag_minutes set minute = minute - interval '1 minute' where minute = v_minute;
        update queen.group_lag_periods set since = since - interval '1 minute' where since = v_minute;
        update queen.group_lag_periods set until = until - interval '1 minute' where until = v_minute;
    end loop;
end $$;
create function pg_temp.history(p_queue text, p_group text default 'g', p_minutes int default 60) returns text language sql as $$
    select string_agg(point ->> 'totalLag', ' ' order by place)
    from json_array_elements(queen.group_lag_history_v1(p_group, p_queue, p_minutes)::json -> 'points') with ordinality as t (point, place) $$;
create function pg_temp.periods(p_queue text) returns bigint language sql as $$
    select count(*) from queen.group_lag_periods
    where group_id = (select queen.log_group_id_v1(id, 'g') from queen.queues where name = p_queue) $$;

\o /dev/null
select pg_temp.measure();
select pg_temp.push('busy', 'p', '{a,b,c}'), pg_temp.push('stopped', 'p', '{a,b}'), pg_temp.configure('idle', '{}');
select pg_temp.pop('busy', 'w', 2), pg_temp.pop('stopped', 'w', 1), pg_temp.pop('idle', 'w', 1);
update queen.consumer_groups_metadata set created_at = clock_timestamp();
select pg_temp.age('stopped', 'p', '1 hour'), pg_temp.measure();
select pg_temp.ack('busy', 'w', 'a:completed b:completed'), pg_temp.measure();
select pg_temp.pop('busy', 'w', 1), pg_temp.ack('busy', 'w', 'c:completed'), pg_temp.measure();
select pg_temp.push('busy', 'p', '{d}'), pg_temp.measure();
\o
select is(pg_temp.history('busy'), '3 1 0 1', 'a point for each measurement since the group began');
select is(pg_temp.history('stopped'), '2 2 2 2', 'a stopped group keeps its lag');
select cmp_ok((queen.group_lag_history_v1('g', 'stopped', 60)::json #>> '{points,3,maxTimeLag}')::int, '>=', 3599, 'and its age');
select is(pg_temp.history('idle'), '0 0 0 0', 'an idle group has no lag');
select is(array[pg_temp.periods('stopped'), pg_temp.periods('idle')], '{1,0}', 'they cost one row and none');

select queen.group_lag_add_v1(queen.metrics_backlog_v1(1, 10) -> 'series', 1);
select is(array[pg_temp.history('stopped'), pg_temp.history('busy')], '{2 2 2 2 2,3 1 0 1}', 'a group that a measurement leaves out gets no point');
select pg_temp.measure();
select is(pg_temp.history('busy'), '3 1 0 1 1', 'a later measurement of that minute replaces it') where pg_temp.history('stopped') = '2 2 2 2 2';

update queen.group_lag_minutes set minute = minute - interval '3 hours';
update queen.group_lag_periods set since = since - interval '3 hours', until = until - interval '3 hours';
select is(array[pg_temp.history('busy'), left(pg_temp.history('busy', 'g', 1440), 7)], '{null,3 1 0 1}', 'minutes selects the range');
update queen.group_lag_minutes set minute = minute - interval '1 day';
update queen.group_lag_periods set since = since - interval '1 day', until = until - interval '1 day';
select pg_temp.measure();
select is((select count(*) from queen.group_lag_minutes), 1::bigint, 'minutes go after a day');
select is(array[pg_temp.periods('busy'), pg_temp.periods('stopped')], '{1,1}', 'and so do the periods that have ended');
select is(pg_temp.history('stopped', 'g', 1440), '2', 'an older period still counts while it lasts');

select queen.group_activity_add_v1('{g,g,unknown,g}', '{busy,stopped,busy,unknown}', '{null,null,null,null}', '{0,0,0,0}');
select queen.group_activity_add_v1('{g}', '{busy}', '{null}', '{3600000}');
select is((select count(*) from queen.group_activity where popped_at >= now()), 2::bigint, 'only groups that exist have activity, and a late report does not turn it back');
select pg_temp.delete_group('g', 'busy', true), queen.queue_delete_v2('stopped', null, null, null, p_force => false) \g /dev/null
select pg_temp.measure();
select is(array[(select count(*) from queen.group_lag_periods), (select count(*) from queen.group_activity)], '{0,0}', 'both go with their group or queue');

-- The last measurement was ten minutes ago.
update queen.stats set measured_at = now() - interval '10 minutes' where topic = 'lag';
insert into queen.parked_minute (minute, host, worker, polls, latest_by_group)
select date_trunc('minute', now()) - age * interval '1 minute', 'h', age, '{}', '{}' from unnest('{0,3,11,60}'::int[]) as age;
select pg_temp.measure();
select is(array(select worker from queen.parked_minute where latest_by_group is not null order by 1), '{0,60}',
          'polls by group go after two minutes, and rows that earlier measurements have seen are not visited');

create function pg_temp.consumed_at(p_queue text) returns timestamptz language sql as $$
    select queen.cursor_consumed_at_v1(consumer, clock_timestamp()) from queen.log_cursor_v1(pg_temp.pid(p_queue), 'g') as consumer $$;
\o /dev/null
select pg_temp.configure('drops', '{"retryLimit": 0, "deadLetterQueue": false, "dlqAfterMaxRetries": false}');
select pg_temp.push('drops', 'p', '{a,b,c,d}'), pg_temp.pop('drops', 'w', 1);
\o
select alike(pg_temp.ack('drops', 'w', 'a:failed'), '%dropped%', 'a failure drops the message');
select is(pg_temp.consumed_at('drops'), null, 'which does not count as an ack');
select pg_temp.pop('drops', 'w', 3) \g /dev/null
select is((select count(*) from queen.log_ack_completed_v1(array[pg_temp.pid('drops')], '{g}', '{w}', array[pg_temp.hash('b')], '{""}')),
          1::bigint, 'an ack by hash completes a part of the batch');
select pg_temp.consumed_at('drops') as inside \gset
update queen.log_consumers set lease_expires_at = now() - interval '1 second' where partition_id = pg_temp.pid('drops');
select is(pg_temp.pop('drops', 'w2', 1), 'p:c', 'the rest is delivered again');
select is(pg_temp.consumed_at('drops'), :'inside', 'and the time of the ack stays');

select * from finish();
rollback;
