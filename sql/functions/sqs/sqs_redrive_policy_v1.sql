-- sqs_redrive_policy_v1: the parts of a RedrivePolicy that is a JSON object. Both are NULL without
-- a policy.
--
-- Returns:    target  the dead-letter queue, as its tenant knows it
create or replace function queen.sqs_redrive_policy_v1(p_policy text)
returns table (target text, max_receive_count text)
language sql stable
as $$
    select a.name,
           coalesce(
               p_policy::jsonb ->> 'maxReceiveCount', case when p_policy is not null then '10' end)
    from queen.sqs_arn_queue_v1(p_policy::jsonb ->> 'deadLetterTargetArn') as a;
$$;
