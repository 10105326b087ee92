-- profile_defaults_v1: the defaults that a profile changes, by their columns of queues.
--
-- They are stored in the queue's row like any option, so nothing but configure reads the profile.
-- Parameters: p_spreads  the profile as 0.4.0 has it, which the queues of that release keep
--             p_later    the queue's later_by_default
create or replace function queen.profile_defaults_v1(
    p_profile text, p_spreads boolean default false, p_later boolean default false
)
returns jsonb
language sql immutable
as $$
    select case
        when p_profile = 'jobs'
            then '{
        "profile": "jobs", "retry_scope": "message", "retry_backoff": 10,
        "retry_delay_max": 3600000, "max_deliveries": 3,
        "retention_enabled": true, "completed_retention_seconds": 604800}'::jsonb
                || case
                    when p_spreads then '{"spread": 1024}'
                    else '{"spread": 0, "lease_scope": "message", "job_history": true}'
                end::jsonb
                || case when p_later then '{"retry_mode": "later"}' else '{}' end::jsonb
        else '{}'
    end;
$$;
