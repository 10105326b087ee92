-- job_wait_v1: one look of a call that waits until a job has ended.
--
-- Parameters: p_queue, p_group  as of job_queue_v1; p_txn .. p_offset  as of job_find_v1
--             source, id, number  the job's place at the last look; source '' = it has none yet
--             p_from, p_since  as of job_arrival_v1, the latter as in a place; -1 and NULL at the
--                 first look
--             followed  the group of the last look; '' = there was none; NULL = this is the first
--                 look
-- Returns:    ended  the call should answer, or search the segments if source is 'unhashed';
--             partition  of a job in the log
-- Algorithm:  only the first look searches the whole queue. An id can be used again, so the others
--             follow that job. They also keep their group when the queue gets another, or take the
--             first one that it gets.
-- Tables:     log_timers, cancelled_timers (read), those of the functions called
-- Locks:      none
create or replace function queen.job_wait_v1(
    p_queue text,
    p_group text,
    p_txn bytea,
    p_key text,
    p_hash bytea,
    p_partition text,
    p_offset bigint,
    inout source text,
    inout id uuid,
    inout number bigint,
    inout p_from bigint,
    inout p_since bigint,
    inout followed text,
    out ended boolean,
    out partition text
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_variable
declare
    c_since constant timestamptz := coalesce(queen.job_time_v1(p_since), statement_timestamp());
    c_search_nothing constant bigint := -1; -- as p_from of job_arrival_v1
    v_queue record;
    v_group queen.log_groups;
    v_new record;
    v_state text;
begin
    -- 1. Resolve the queue and the group. Among several groups, keep that of the last look.
    select * into v_queue from queen.job_queue_v1(p_queue, p_group);
    if v_queue.obstacle = 'several_groups' and followed is not null then
        select null as obstacle, log_group.consumer_group
        into v_queue.obstacle, v_queue.consumer_group
        from queen.job_groups_v1(v_queue.id) as log_group
        order by log_group.consumer_group <> followed, log_group.id
        limit 1;
    end if;
    followed := coalesce(v_queue.consumer_group, '');
    p_since := queen.job_number_v1(statement_timestamp());
    ended := v_queue.obstacle is not null or (v_queue.id is null and source <> '');
    if ended or v_queue.id is null then
        return;
    end if;
    v_group := queen.job_group_v1(v_queue.id, v_queue.consumer_group);

    -- 2. Read the state at the known place.
    if source <> '' then
        select status.state, status.partition
        into v_state, partition
        from queen.job_status_v1(v_group, source, id, number, clock_timestamp()) as status;
    end if;

    -- 3. Follow a job that has not reached the log yet.
    if source <> 'log' then
        -- 3a. If the job is at no known place, look among the newly stored messages. Search the
        -- whole queue only at the first look, or if a timer has gone or appeared.
        v_new := queen.job_arrival_v1(
            v_queue.id, p_hash, p_partition, p_offset,
            case when v_state is null then p_from else c_search_nothing end,
            c_since);
        if v_new.id is not null then
            select 'log', v_new.id, v_new.number into source, id, number;
        elsif v_state is null
            and (p_from < 0
                 or source = 'timer'
                 or p_offset is null
                 and (exists (
                          select
                          from queen.log_timers timer
                          where timer.queue = p_queue collate "C"
                            and timer.timer_key = p_key collate "C"
                            and timer.txn = p_txn
                      )
                      or exists (
                          select
                          from queen.cancelled_timers timer
                          where timer.hash = p_hash
                            and (timer.queue_id = v_queue.id
                                 and p_partition in ('', timer.partition)) is true
                      )))
        then
            ended := source = 'timer'; -- unless it has moved, it was deleted
            select coalesce(place.source, ''), coalesce(place.id, id), coalesce(place.number, 0)
            into source, id, number
            from queen.job_locate_v1(
                v_group, p_txn, p_key, p_hash, p_partition, p_offset) as place;
        end if;
        p_from := v_new.p_from;
        if source in ('', 'unhashed') then
            ended := ended or source = 'unhashed';
            return;
        end if;
        -- 3b. Read the state at the place that it has now.
        select status.state, status.partition
        into v_state, partition
        from queen.job_status_v1(v_group, source, id, number, clock_timestamp()) as status;
        source := case when source = 'timer' and v_state = 'cancelled' then v_state else source end;
    end if;

    -- 4. The job has ended unless it is in an open state.
    ended := (v_state in ('scheduled', 'held', 'ready', 'running', 'retrying')) is not true;
end
$$;
