-- A replaced job finds its held replay at the same cost, however many others are held.
\ir ../helpers.psql
\ir ../flows.psql
select no_plan();

-- Each pair is a replaced job, and its replay for group 1.
create procedure pg_temp.add_pairs(p_from int, p_upto int) language sql as $$
    insert into queen.flow_jobs (
        message_id, key, state, kind, due_at, queue, timer_key, partition_id, "offset", watch,
        ended_at, replaced, unfinished_in)
    select queen.uuid_v7_v1(), 'k', 'replaced', 1, now(), 'q', n, pg_temp.jobs('q'), n, 'failed',
           now(), true, '{1}'
    from generate_series(p_from, p_upto) as n;
    insert into queen.flow_jobs (
        message_id, key, state, kind, due_at, queue, timer_key, replayed_for, replay_partition_id,
        replay_offset)
    select queen.uuid_v7_v1(), 'k', 'held', 1, now(), 'q', 'r' || n, 1, pg_temp.jobs('q'), n
    from generate_series(p_from, p_upto) as n $$;
-- It has the settings of the keeper's step.
create function pg_temp.is_kept(p_job queen.flow_jobs) returns boolean language sql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan as $$
    select queen.flow_failure_is_kept_v1(p_job, now()) $$;
create function pg_temp.rows_read(p_offset bigint) returns bigint language plpgsql as $$
declare
    c_sum constant text := 'select seq_tup_read + idx_tup_fetch from pg_stat_xact_user_tables
                            where relid = ''queen.flow_jobs''::regclass';
    v_job queen.flow_jobs;
    v_before bigint;
    v_after bigint;
begin
    select * into strict v_job from queen.flow_jobs where "offset" = p_offset;
    execute c_sum into v_before;
    assert pg_temp.is_kept(v_job);
    execute c_sum into v_after;
    return v_after - v_before;
end $$;

select pg_temp.job_queue('q') \g /dev/null
call pg_temp.add_pairs(1, 2);
select is(pg_temp.rows_read(2), 1::bigint, 'it reads one row of two replays');
call pg_temp.add_pairs(3, 2000);
select is(pg_temp.rows_read(2000), 1::bigint, 'and one of 2,000');

delete from queen.flow_jobs where replay_offset = 2000;
select is(pg_temp.is_kept(job), false, 'the replays of other jobs do not keep it')
from queen.flow_jobs as job where "offset" = 2000;
select * from finish();
