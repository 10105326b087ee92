-- schedule_advice_v1: what an operator can do about a group that blocks a schedule
-- (schedules_blocked_v1).
--
-- Parameters: p_group  NULL = no group reads the queue
create or replace function queen.schedule_advice_v1(p_key text, p_group text)
returns table ("consumerGroup" text, explanation text, remedy text)
language sql immutable
as $$
    select p_group,
           'The schedule "' || p_key
               || '" skips its ticks, because its last job waits for a consumer'
               || coalesce(' in ' || queen.schedule_group_text_v1(p_group), '') || '.',
           case
               when p_group is null then 'Start a consumer.'
               else 'Start or add consumers of that group. If the group is not used, remove it.'
           end;
$$;
