-- sqs_arn_queue_v1: the queue that an ARN names, as its tenant knows it. An ARN has the name
-- percent-encoded.
--
-- Returns:    one row; name is NULL if the text is no ARN
create or replace function queen.sqs_arn_queue_v1(p_arn text)
returns table (name text)
language sql stable
as $$
    select convert_from(
               string_agg(
                   case
                       when m.part[1] like e'\\%__' then decode(substr(m.part[1], 2), 'hex')
                       else convert_to(m.part[1], 'UTF8')
                   end,
                   '' order by m.place),
               'UTF8')
    from regexp_matches(substring(p_arn from '^arn:(?:[^:]*:){4}(.+)$'),
                        '%[0-9A-Fa-f]{2}|[^%]+|%', 'g') with ordinality as m (part, place);
$$;
