-- job_locate_v1: job_find_v1, but also among the jobs of which only a record is left
-- (job_history/README.md).
--
-- Parameters: p_scanned  the worker has searched the segments without hashes in vain
-- Algorithm:  a stored message or a waiting timer is later than any record. A dead letter, a
--             cancelled replay or a cancelled timer may be earlier.
--             A job that has ended before its turn hides no waiting one with its id.
-- Tables:     job_attempts, queues, log_jobs, log_dlq, cancelled_timers, those of job_find_v1
--             and job_waiting_v1 (read)
-- Locks:      none
create or replace function queen.job_locate_v1(
    p_group queen.log_groups,
    p_txn bytea,
    p_key text,
    p_hash bytea,
    p_partition text,
    p_offset bigint,
    p_scanned boolean default false,
    out source text,
    out id uuid,
    out number bigint
)
language plpgsql stable
as $$
declare
    c_hash constant bytea := queen.job_attempt_hash_v1(p_hash);
    c_now constant timestamptz := clock_timestamp();
    v_queue queen.queues;
    v_jobs uuid;
    v_after timestamptz;
    v_offset bigint;
begin
    select f.*
    into source, id, number
    from queen.job_find_v1(p_group, p_txn, p_key, p_hash, p_partition, p_offset) as f
    where not (p_scanned and f.source = 'unhashed');
    if p_partition not in ('', 'Default') or source in ('timer', 'unhashed') then
        return;
    end if;
    v_jobs := queen.job_partition_of_v1(p_group.queue_id);
    if p_offset is null
        and (source = 'cancelled'
             or exists (
                 select
                 from queen.job_row_v1(p_group.id, job_locate_v1.id, job_locate_v1.number) as j
                 where j.due_at = 'infinity'
             ))
    then
        v_offset := queen.job_waiting_v1(p_group, v_jobs, p_hash);
        if v_offset is not null then
            select 'log', v_jobs, v_offset into source, id, number;
            return;
        end if;
    end if;
    if source = 'log' then
        select j.created_at
        into v_after
        from queen.job_row_v1(p_group.id, job_locate_v1.id, job_locate_v1.number) as j
        where j.blob is not null and j.due_at = 'infinity';
        if not found then
            return;
        end if;
    elsif source = 'letter' then
        v_after := (select d.created_at from queen.log_dlq d where d.id = job_locate_v1.id);
    elsif source = 'cancelled' then
        v_after := (
            select t.cancelled_at
            from queen.cancelled_timers t
            where t.queue_id = p_group.queue_id and t.message_id = job_locate_v1.id
        );
    end if;
    select * into v_queue from queen.queues q where q.id = p_group.queue_id;
    select max(r."offset")
    into v_offset
    from (
        select a."offset"
        from queen.job_attempts a
        where p_offset is null and a.hash = c_hash and (a.group_id = p_group.id) is true
        union all -- a job that was cancelled after its hash was purged may have none
        select p_offset
        from queen.job_entries_v1(p_group.id, v_jobs, p_offset) as e
        having bool_or(e.hash = c_hash) is not false
    ) as o
    cross join lateral queen.job_record_v1(v_queue, p_group.id, v_jobs, o."offset", c_now) as r
    where (r.created_at <= v_after) is not true
      and o."offset" < (select p.first from queen.job_position_v1(p_group, v_jobs, c_now) as p);
    if v_offset is not null then
        select 'log', v_jobs, v_offset into source, id, number;
    end if;
end
$$;
