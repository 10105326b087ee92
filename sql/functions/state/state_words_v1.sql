-- state_words_v1: what the routes call a state of message_state_v1 or cursor_state_v1. Always one
-- row. README.md has them as a table.
--
-- Returns:    of_messages  extends the words of Queen MQ: pending, processing, completed and
--                 dead_letter
create or replace function queen.state_words_v1(p_state text)
returns table (of_messages text, of_jobs text, of_why text)
language sql immutable
as $$
    select case
               when p_state in ('scheduled', 'ready', 'retry_due', 'lease_expired') then 'pending'
               when p_state = 'running' then 'processing'
               when p_state in ('retry_pause', 'retry_in_order') then 'retrying'
               when p_state = 'dead' then 'dead_letter'
               else p_state
           end,
           case
               when p_state = 'retry_pause' then 'retrying'
               when p_state in ('retry_due', 'retry_in_order', 'lease_expired') then 'ready'
               when p_state = 'skipped' then 'completed'
               else p_state
           end,
           case p_state
               when 'ready' then 'waiting'
               when 'running' then 'leased'
               when 'retry_due' then 'retrying'
               else p_state
           end;
$$;
