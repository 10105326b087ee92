-- The lag history of groups: what a measurement stores, what the route shows, and what is purged.
begin;
\ir helpers.psql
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
select pg_temp.delete_group('g', 'busy', true), queen.queue_delete_v2('stopped', null, null, null) \g /dev/null
select pg_temp.measure();
select is(array[(select count(*) from queen.group_lag_periods), (select count(*) from queen.group_activity)], '{0,0}', 'both go with their group or queue');

select * from finish();
rollback;
