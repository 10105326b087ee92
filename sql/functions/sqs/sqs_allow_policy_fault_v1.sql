-- sqs_allow_policy_fault_v1: checks a RedriveAllowPolicy that is a JSON object.
--
-- Returns:    what it must be instead; NULL = it is valid
create or replace function queen.sqs_allow_policy_fault_v1(p_policy jsonb)
returns text
language plpgsql stable
as $$
declare
    c_permission constant text := p_policy ->> 'redrivePermission';
    c_sources constant jsonb := nullif(p_policy -> 'sourceQueueArns', 'null');
begin
    if p_policy - '{redrivePermission,sourceQueueArns}'::text[] <> '{}' then
        return 'an object with only redrivePermission and sourceQueueArns';
    elsif (c_permission in ('allowAll', 'denyAll', 'byQueue')) is not true then
        return 'an object whose redrivePermission is allowAll, denyAll or byQueue';
    elsif c_permission <> 'byQueue' then
        return case
            when c_sources <> '[]' then 'an object with sourceQueueArns only for byQueue'
        end;
    elsif jsonb_typeof(c_sources) is distinct from 'array' then
        return 'an object with the array sourceQueueArns for byQueue';
    elsif exists (
            select
            from jsonb_array_elements_text(c_sources) as s (arn), queen.sqs_arn_queue_v1(s.arn) as a
            where a.name is null
        )
    then
        return 'an object whose sourceQueueArns are the ARNs of queues';
    end if;
    return null;
end
$$;
