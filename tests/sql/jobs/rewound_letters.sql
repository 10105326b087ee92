-- Rewound dead letters: what settling them costs, and that a clear in steps keeps them.
\ir ../sessions.psql
select no_plan();

create function pg_temp.grp(p_queue text) returns queen.log_groups language sql as $$
    select queen.job_group_v1(id, 'g') from queen.queues where name = p_queue $$;
create function pg_temp.letters(p_queue text) returns setof queen.log_dlq language sql as $$
    select * from queen.log_dlq where queue_id = (pg_temp.grp(p_queue)).queue_id order by partition_id $$;

-- Each partition has a dead job, to which the group has sought back.
create function pg_temp.fill(p_queue text, p_partitions int) returns void language plpgsql as $$
begin
    perform pg_temp.configure(p_queue, '{"profile": "jobs"}');
    perform pg_temp.push(p_queue, 'p' || n, '{x}') from generate_series(1, p_partitions) as n;
    while pg_temp.pop(p_queue, 'w', 100, 100, p_auto => true) ~ ':' loop end loop;
    perform queen.dlq_insert_v1(c, 0, 'broke', 0, gen_random_uuid(), 'x', '1')
    from generate_series(1, p_partitions) as n, queen.log_cursor_v1(pg_temp.pid(p_queue, 'p' || n), 'g') as c;
    perform queen.job_letters_seek_v1(pg_temp.grp(p_queue), l.partition_id, 0, -1, false) from pg_temp.letters(p_queue) as l;
    update queen.log_consumers set committed = -1 where partition_id in (select partition_id from pg_temp.letters(p_queue));
end $$;

-- How many cursors a statement settles.
set track_functions = 'pl';
create function pg_temp.settles(p_sql text) returns bigint language plpgsql as $$
declare
    c_before constant bigint := coalesce(pg_stat_get_xact_function_calls('queen.job_letters_settle_v1'::regproc), 0);
begin
    execute p_sql;
    return coalesce(pg_stat_get_xact_function_calls('queen.job_letters_settle_v1'::regproc), 0) - c_before;
end $$;

select pg_temp.fill('slow', 60) \g /dev/null
select is(pg_temp.settles('select queen.jobs_purge_v1(1000)'), 10::bigint, 'a step of the keeper visits a bounded number of cursors');
select is(pg_temp.settles($$select queen.dlq_read_v2((select id from pg_temp.letters('slow') limit 1), null, null)$$), 1::bigint,
          'the replay of one dead letter visits its own');
select is(pg_temp.settles($$select queen.dlq_replay_plan_v2('slow', '', '', null, null, '', 5, p_cause => '', p_start_at => null, p_each => false)$$), 5::bigint, 'a step of a replay visits its own');

update queen.log_consumers set committed = 0 where partition_id in (select partition_id from pg_temp.letters('slow') limit 12);
select is(array(select id from queen.dlq_replay_plan_v2('slow', '', '', null, null, '', 5, p_cause => '', p_start_at => null, p_each => false) where payload is not null),
          (select (array_agg(id))[cardinality(array_agg(id)) - 47 : cardinality(array_agg(id)) - 43] from pg_temp.letters('slow')),
          'and passes any number of jobs that have succeeded');
update queen.log_consumers set committed = 0 where partition_id in (select partition_id from pg_temp.letters('slow') offset 47);
select queen.jobs_purge_v1(1000) from generate_series(1, 6) \g /dev/null
select is((select count(*) from pg_temp.letters('slow')), 47::bigint, 'the steps of the keeper reach the last cursor');

update queen.log_consumers set committed = 0 where partition_id in (select partition_id from pg_temp.letters('slow') offset 44);
select is((select replayable from queen.dlq_replay_plan_v2('slow', '', '', null, null, '', 0, p_cause => '', p_start_at => null, p_each => false)), 44::bigint, 'a dry run counts no job that has succeeded');
select pg_temp.fill('other', 2) \g /dev/null
select is(pg_temp.settles($$select queen.dlq_replay_plan_v2('other', '', '', null, null, '', 0, p_cause => '', p_start_at => null, p_each => false)$$), 2::bigint, 'and visits only the cursors of its queue');

-- The dead job's message outlasts the first step of a clear.
select pg_temp.configure('cleared', '{"profile": "jobs"}') \g /dev/null
select pg_temp.push('cleared', 'p', array['x' || n]) from generate_series(0, 11) as n \g /dev/null
select pg_temp.pop('cleared', 'w', 100, 100, p_auto => true), pg_temp.pid('cleared', 'p') as id \gset
select queen.dlq_insert_v1(c, 11, 'broke', 0, gen_random_uuid(), 'x11', '1'), queen.job_letters_seek_v1(pg_temp.grp('cleared'), :'id', 11, -1, false)
from queen.log_cursor_v1(:'id', 'g') as c \g /dev/null
update queen.log_consumers set committed = -1 where partition_id = :'id';
select is((queen.log_clear_v1(array[:'id'::uuid], true, 1)).cleared, 10::bigint, 'a clear stops before a dead job');
select queen.jobs_purge_v1(100000) from generate_series(1, 2) \g /dev/null
select is(array(select rewound_for is null from pg_temp.letters('cleared')), '{t}', 'which is dead again');

select * from finish();
