-- messages_with_rows_v1: the messages in a range of offsets that their rows of log_jobs give a
-- status, highest first.
--
-- Parameters: p_status  processing, retrying, pending or cancelled; p_limit  most messages
-- Algorithm:  cancelled rows stay until retention, so each group's are read backwards, only as far
--             as needed.
-- Tables:     log_jobs, log_partitions, log_dlq, those of present_cursors_v1 (read)
-- Locks:      none
create or replace function queen.messages_with_rows_v1(
    p_partition_id uuid, p_status text, p_low bigint, p_high bigint, p_limit bigint
)
returns bigint[]
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
declare
    c_state constant text := case p_status
        when 'processing' then 'running'
        when 'pending' then 'ready'
        else p_status
    end;
    v_progress record;
begin
    select * into v_progress from queen.log_progress_v1(p_partition_id);
    return array(
        select distinct m."offset"
        from queen.log_partition_v1(p_partition_id) as p
        left join lateral queen.present_cursors_v1(row(p.*)) as c on true
        cross join lateral (
            select o."offset"
            from (
                (
                    select j."offset"
                    from queen.jobs_open_v1(c.group_id, p.id, (c.cursor).jobs_floor) as j
                    where c_state <> 'cancelled'
                      and queen.job_state_v1(j, statement_timestamp()) = c_state
                      and (j."offset" between p_low and p_high) is true
                    order by j."offset" + 0 desc
                )
                union all
                (
                    select j."offset"
                    from queen.log_jobs j
                    where c_state = 'cancelled'
                      and j.group_id = coalesce(c.group_id, 0)
                      and j.partition_id = p.id
                      and j.due_at >= 'infinity'
                      and (j.due_at, j."offset") <= ('infinity', p_high)
                      and (j.due_at, j."offset") >= ('infinity', p_low)
                    order by j.due_at desc, j."offset" desc
                )
                offset 0
            ) as o
            where p_status = (
                      select queen.message_status_v1(p.id, o."offset", null, null, null, r.status)
                      from queen.message_rows_v1(
                          p.id, o."offset", v_progress.group_ids, v_progress.positions,
                          v_progress.queue_mode_id) as r
                      where r.status is not null
                  )
            limit p_limit
        ) as m
        order by 1 desc
        limit p_limit
    );
end
$$;
