-- job_message_v1: the stored message of a job.
--
-- Parameters: as of job_status_v1
-- Returns:    a segment with the job's index in it, or the columns of a dead letter. Neither if
--             only its history is left, and otherwise no row.
--             segment: the same for all jobs that share a blob; NULL for a blob of its own
-- Tables:     log_timers, cancelled_timers, log_jobs, log_segments, log_dlq, job_attempts,
--             log_catalog (read)
-- Locks:      none
create or replace function queen.job_message_v1(
    p_group queen.log_groups, p_source text, p_id uuid, p_number bigint
)
returns table (
    partition text,
    partition_id uuid,
    "offset" bigint,
    created_at timestamptz,
    segment text,
    blob bytea,
    index int,
    message_id uuid,
    txn bytea,
    payload bytea
)
language plpgsql stable
as $$
#variable_conflict use_variable
begin
    index := 0;
    if p_source = 'timer' then
        select t.partition, t.created_at, t.blob
        into partition, created_at, blob
        from queen.job_timer_v1(p_group.queue_id, p_id, p_number) as t;
    elsif p_source = 'cancelled' then
        select t.partition, t.created_at, t.blob
        into partition, created_at, blob
        from queen.cancelled_timers t
        where t.queue_id = p_group.queue_id and t.message_id = p_id;
    elsif p_source = 'letter' then
        select d.partition_id, d."offset", d.created_at, d.message_id, d.transaction_id, d.payload
        into partition_id, "offset", created_at, message_id, txn, payload
        from queen.log_dlq d
        where d.id = p_id;
    else
        select j.created_at, j.blob
        into created_at, blob
        from queen.job_row_v1(p_group.id, p_id, p_number) as j
        where j.blob is not null;
        if not found then
            select s.created_at, s.blob, p_number - s.base_offset, p_id || '/' || s.base_offset
            into created_at, blob, index, segment
            from queen.log_segments_at_v1(array[p_id], array[p_number]) as s;
        end if;
        if not found then
            select e.created_at
            into created_at
            from queen.job_entries_v1(p_group.id, p_id, p_number) as e
            limit 1;
        end if;
        partition_id := p_id;
        "offset" := p_number;
    end if;
    if not found then
        return;
    end if;
    partition := coalesce(
        partition ,
                  (
                      select queen.partition_label_v1(k.name)
                      from queen.log_catalog_v1(partition_id) as k
                  ));
    if queen.job_partition_is_v1(partition_id) then
        partition_id := queen.job_id_v1(partition_id, "offset");
    end if;
    return next;
end
$$;
