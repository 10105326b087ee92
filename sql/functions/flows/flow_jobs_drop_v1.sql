-- flow_jobs_drop_v1: marks jobs as failed whose timers the caller has deleted without firing them.
--
-- Parameters: p_message_ids  NULL = none
-- Tables:     flow_jobs (update), flow_wakeups (insert)
-- Locks:      the caller holds the timers
create or replace function queen.flow_jobs_drop_v1(p_message_ids uuid[])
returns void
language plpgsql strict
as $$
begin
    with dropped as (
        update queen.flow_jobs f set state = 'failed', watch = 'failed', ended_at = now()
        where f.message_id = any (p_message_ids)
        returning f.key
    )
    insert into queen.flow_wakeups (due_at, key) select now(), d.key from dropped d group by d.key;
end
$$;
