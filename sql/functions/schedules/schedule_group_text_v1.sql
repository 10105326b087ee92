-- schedule_group_text_v1: a group, as a sentence names it.
create or replace function queen.schedule_group_text_v1(p_group text)
returns text
language sql immutable
as $$
    select 'the group "' || p_group || '"'
        || case when p_group = '__QUEUE_MODE__' then ' (pops without a consumerGroup)' else '' end;
$$;
