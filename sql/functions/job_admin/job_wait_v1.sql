-- job_wait_v1: one look of a call that waits until a job has ended.
--
-- Parameters: p_queue, p_group  as of job_queue_v1; p_txn .. p_offset  as of job_find_v1
--             source, id, number  the job's place at the last look; source '' = it has none yet
--             p_from  the first offset that a job without a place in the log can have; -1 = this is the first look
-- Returns:    ended  the call should answer, or search the segments if source is 'unhashed'; partition  of a job in the log
-- Algorithm:  only the first look searches the whole queue. An id can be used again, so the others follow that job.
-- Tables:     those of the functions called
-- Locks:      none
create or replace function queen.job_wait_v1(p_queue text, p_group text, p_txn bytea, p_key text, p_hash bytea, p_partition text,
                                             p_offset bigint, inout source text, inout id uuid, inout number bigint, inout p_from bigint,
                                             out ended boolean, out partition text)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_variable
declare
    v_queue record;
    v_group queen.log_groups;
    v_log record;
    v_state text;
begin
    select * into v_queue from queen.job_queue_v1(p_queue, p_group);
    ended := v_queue.obstacle is not null or (not found and source <> '');
    if ended or not found then
        return;
    end if;
    v_group := queen.job_group_v1(v_queue.id, v_queue.consumer_group);
    if source <> '' then
        select s.state, s.partition into v_state, partition from queen.job_status_v1(v_group, source, id, number, clock_timestamp()) as s;
    end if;
    if source <> 'log' then
        select p.id, p.last_offset,
               (select f.found from queen.log_txn_find_v1(p.id, array[p_hash], greatest(p_from, p_offset), p_offset, null) as f
                where p_from >= 0 and v_state is null) as found
        into v_log
        from queen.partition_meant_v1(v_queue.id, coalesce(nullif(p_partition, ''), 'Default')) as n (name),
             queen.log_partition_named_v1(v_queue.id, n.name) as p;
        if v_log.found is not null then
            select 'log', v_log.id, v_log.found into source, id, number;
        elsif v_state is null and (p_from < 0 or source = 'timer' or p_offset is null and exists (
                  select from queen.log_timers t where t.queue = p_queue collate "C" and t.timer_key = p_key collate "C" and t.txn = p_txn)) then
            ended := source = 'timer'; -- unless it has moved, it was deleted
            select coalesce(f.source, ''), coalesce(f.id, id), coalesce(f.number, 0) into source, id, number
            from queen.job_find_v1(v_group, p_txn, p_key, p_hash, p_partition, p_offset) as f;
        end if;
        p_from := coalesce(v_log.last_offset + 1, 0);
        if source in ('', 'unhashed') then
            ended := ended or source = 'unhashed';
            return;
        end if;
        select s.state, s.partition into v_state, partition from queen.job_status_v1(v_group, source, id, number, clock_timestamp()) as s;
        source := case when source = 'timer' and v_state = 'cancelled' then v_state else source end;
    end if;
    ended := (v_state in ('scheduled', 'ready', 'running', 'retrying')) is not true;
end
$$;
