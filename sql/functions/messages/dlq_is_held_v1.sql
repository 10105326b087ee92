-- dlq_is_held_v1: whether the replay of a dead letter goes through its flow as a timer. Never NULL.
--
-- Parameters: p_for_group  with onlyFailedGroup. Such a replay stays in its flow anyway, so it
--                 needs no timer if it has nothing to wait for, or if the group has the job open
--                 already.
-- Tables:     log_dlq, flow_jobs, those of dlq_group_awaits_v1 (read)
-- Locks:      none
create or replace function queen.dlq_is_held_v1(p_id uuid, p_for_group boolean)
returns boolean
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    v_job queen.flow_jobs;
begin
    select * into v_job from queen.flow_job_of_letter_v1(p_id);
    if not found or not p_for_group then
        return found;
    end if;
    return queen.flow_waits_for_key_v1(v_job)
        and (
            select not queen.dlq_group_awaits_v1(d.partition_id, d.consumer_group, d."offset")
            from queen.log_dlq d
            where d.id = p_id
        );
end
$$;
