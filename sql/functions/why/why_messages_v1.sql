-- why_messages_v1: a number of messages, as a sentence has it.
create or replace function queen.why_messages_v1(p_count bigint)
returns text
language sql immutable
as $$
    select p_count::text || case p_count when 1 then ' message' else ' messages' end;
$$;
