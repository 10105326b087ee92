-- flow_jobs_drop_v1: marks jobs as failed whose timers the caller has deleted without firing them.
--
-- Parameters: p_message_ids  NULL = none
-- Tables:     flow_jobs (update)
-- Locks:      the caller holds the timers
create or replace function queen.flow_jobs_drop_v1(p_message_ids uuid[])
returns void
language plpgsql strict
as $$
begin
    update queen.flow_jobs f set state = 'failed', watch = 'failed', ended_at = now()
    where f.message_id = any (p_message_ids);
end
$$;
