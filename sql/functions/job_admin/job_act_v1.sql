-- job_act_v1: job_change_v1 for one job.
--
-- Parameters: p_source, p_id, p_number  its place, with any source
--             p_hash  of its transaction id. A cancelled row that lacks it gets it, so that the id
--                 finds the job's record.
-- Returns:    changed, fired  as of job_change_v1
--             state  the job's state afterwards, or NULL if it has left that place
--             ordered  it is in a partition that the group reads in order
-- Tables, Locks: those of job_change_v1
create or replace function queen.job_act_v1(
    p_action text,
    p_queue_id uuid,
    p_group text,
    p_source text,
    p_id uuid,
    p_number bigint,
    p_running boolean,
    p_hash bytea,
    out changed bigint,
    out fired bigint,
    out state text,
    out ordered boolean
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
begin
    select 0, 0 into changed, fired;
    if p_source in ('timer', 'log') then
        select c.*
        into changed, fired
        from queen.job_change_v1(
            p_action, p_queue_id, p_group, null, p_source, array[p_id], array[p_number],
            p_running) as c;
        update queen.log_jobs j
        set hash = p_hash
        where p_action = 'cancel'
          and changed > 0
          and j.group_id = (select g.id from queen.job_group_v1(p_queue_id, p_group) as g)
          and j.partition_id = p_id
          and j."offset" = p_number
          and (j.hash is null) is true;
    else
        perform queen.await_standby_v1();
    end if;
    state :=
        (queen.job_status_v1(
             queen.job_group_v1(p_queue_id, p_group), p_source, p_id, p_number,
             clock_timestamp())).state;
    if state is null and changed > 0 then
        state := 'ready'; -- the timer has fired
    end if;
    ordered := p_source = 'log' and not queen.job_cursor_is_v1(p_id, p_group);
end
$$;
