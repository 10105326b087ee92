-- sqs_redrive_policy_v1: the parts of a RedrivePolicy that is a JSON object. Both are NULL without
-- a policy.
--
-- Returns:    target  the dead-letter queue, as its tenant knows it. An ARN has the name
--                 percent-encoded.
create or replace function queen.sqs_redrive_policy_v1(p_policy text)
returns table (target text, max_receive_count text)
language sql stable
as $$
    select convert_from(
               string_agg(
                   case
                       when m.part[1] like e'\\%__' then decode(substr(m.part[1], 2), 'hex')
                       else convert_to(m.part[1], 'UTF8')
                   end,
                   '' order by m.place),
               'UTF8'),
           coalesce(
               p_policy::jsonb ->> 'maxReceiveCount', case when p_policy is not null then '10' end)
    from regexp_matches(
        substring(p_policy::jsonb ->> 'deadLetterTargetArn' from '^arn:(?:[^:]*:){4}(.+)$'),
        '%[0-9A-Fa-f]{2}|[^%]+|%', 'g') with ordinality as m (part, place);
$$;
