-- log_recent_changes_v1, log_wakeups_purge_v1.
\ir ../sessions.psql
select no_plan();

create temp table marks as select null::jsonb as mark;
create function pg_temp.look() returns text language sql as $$
    with found as (select * from queen.log_recent_changes_v1((table marks), true)),
         kept as (update marks set mark = (select f.mark from found f where f.mark is not null))
    select coalesce(string_agg(t, ' ' order by t collate "C"), '')
    from found, concat_ws(':', coalesce(queue, 'all'), consumer_group, case when only_pushed then 'pushed' end) as t
    where mark is null
$$;
create function pg_temp.forget() returns void language sql as $$
    update queen.log_wakeups set changed_at = now() - interval '1 hour';
    update queen.log_partitions set last_write_at = now() - interval '1 hour';
$$;
create function pg_temp.looked(p_ago interval) returns void language sql as $$
    update marks set mark = mark || jsonb_build_object('at', now() - p_ago);
$$;

select is(pg_temp.look(), 'all', 'the first call names every queue');
select is(pg_temp.look(), '', 'the next one none');
select pg_temp.push('q', 'p', '{a}'), pg_temp.pop('q', 'w') \g /dev/null
select is(pg_temp.look(), 'q q:g q:pushed', 'a new queue, a new cursor and a push');
select pg_temp.forget(), pg_temp.ack('q', 'w', 'a'), pg_temp.push('q', 'p2', '{b}'), pg_temp.pop('q', 'w') \g /dev/null
select is(pg_temp.look(), 'q:pushed', 'further pushes, pops and acks record no change');
select pg_temp.forget(), pg_temp.delete_group('g', 'q', false) \g /dev/null
select is(pg_temp.look(), 'q', 'a removed group');

-- A writer began 10 s ago, after the last call.
select pg_temp.forget(), pg_temp.looked('11 s') \g /dev/null
select pg_temp.do('a', $$begin;
    update queen.log_partitions set last_write_at = now() - interval '10 s';
    insert into queen.log_wakeups select id, 0, now() - interval '10 s' from queen.queues$$) \g /dev/null
select is(pg_temp.look() || pg_temp.look(), '', 'an open writer shows nothing');
insert into queen.log_wakeups select id, 0, now() - interval '10 s' from queen.queues;
select is(pg_temp.look(), '', 'and does not make calls read further back');
select pg_temp.do('a', 'commit') \g /dev/null
select is(pg_temp.look(), 'q q:pushed', 'its late commit is found');
select is(pg_temp.look(), '', 'once');

select pg_temp.looked('3 min') \g /dev/null
select is(pg_temp.look(), 'all', 'changes since the mark may be purged');
select pg_temp.looked('-1 hour') \g /dev/null
select is(pg_temp.look(), 'all', 'the clock was set back');

create function pg_temp.rows_read(p_queues int) returns bigint language plpgsql as $$
declare
    c_sql constant text := $q$select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class
                              where relnamespace = 'queen'::regnamespace$q$;
    v_before bigint;
    v_after bigint;
begin
    insert into queen.log_wakeups select gen_random_uuid(), 0, now() - interval '1 hour'
    from generate_series(1, p_queues);
    execute c_sql into v_before;
    perform pg_temp.look();
    execute c_sql into v_after;
    return v_after - v_before;
end $$;
select cmp_ok(pg_temp.rows_read(n), '<', 20::bigint, format('an idle call beside %s old changes', n))
from unnest('{100,5000}'::int[]) as n;

select is(queen.log_wakeups_purge_v1(100), 100::bigint, 'a step of the purge is bounded');
select queen.log_wakeups_purge_v1(10000) \g /dev/null
select is((select count(*) from queen.log_wakeups), 2::bigint, 'it keeps the recent changes');

select * from finish();
