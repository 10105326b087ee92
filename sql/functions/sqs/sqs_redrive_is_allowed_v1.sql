-- sqs_redrive_is_allowed_v1: whether a dead-letter queue's RedriveAllowPolicy admits a source.
--
-- Parameters: p_sqs     the option sqs of the dead-letter queue
--             p_source  a stored name of the same tenant
-- Algorithm:  releases before 2.0.0 stored any object, so the policy may be invalid.
create or replace function queen.sqs_redrive_is_allowed_v1(p_sqs jsonb, p_source text)
returns boolean
language plpgsql stable
as $$
declare
    c_policy constant jsonb := (p_sqs -> 'attributes' ->> 'RedriveAllowPolicy')::jsonb;
begin
    if c_policy ->> 'redrivePermission' = 'byQueue' then
        return exists (
            select
            from jsonb_path_query(c_policy, '$.sourceQueueArns[*]') as s (arn),
                 queen.sqs_arn_queue_v1(s.arn #>> '{}') as a
            where a.name = queen.name_plain_v1(p_source)
        );
    end if;
    return c_policy ->> 'redrivePermission' is distinct from 'denyAll';
end
$$;
