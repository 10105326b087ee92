-- job_flow_v1: the member `flow` of a job in the job routes, as an object; NULL if the job has
-- none.
--
-- Parameters: p_state  of job_status_v1; p_message_id  counts only for a job without an offset
-- Tables:     flow_jobs, flow_keys (read)
-- Locks:      none
create or replace function queen.job_flow_v1(
    p_state text, p_message_id uuid, p_partition_id uuid, p_offset bigint
)
returns json
language plpgsql stable
as $$
declare
    v_job queen.flow_jobs;
begin
    if p_offset is null then
        select *
        into v_job
        from queen.flow_jobs f
        where f.message_id = p_message_id;
    else
        select *
        into v_job
        from queen.flow_jobs f
        where f.partition_id = p_partition_id and f."offset" = p_offset;
    end if;
    if not found or (p_state = 'completed' and v_job.state <> 'failed') then
        return null;
    end if;
    return json_strip_nulls(
        json_build_object(
            'flow', json_build_object(
                'key', queen.name_plain_v1(v_job.key),
                'concurrency', v_job.concurrency,
                'cooldownSeconds', v_job.cooldown_seconds,
                'after', v_job.after,
                'waitsFor', case
                    when p_state <> 'held' then null
                    when v_job.after is null then 'place'
                    when queen.flow_is_blocked_v1(v_job) then 'failure'
                    else 'jobs'
                end,
                'inCooldown', case
                    when p_state = 'held' and v_job.after is null
                        then (
                            select true
                            from queen.flow_key_v1(v_job.key) as counts
                            where counts.cooling > 0 and counts.open < v_job.concurrency
                        )
                end)));
end
$$;
