-- ack_status_word_v1: the status that a letter stands for in a transaction's acks.
create or replace function queen.ack_status_word_v1(p_letter text)
returns text
language sql immutable
as $$
    select case p_letter
        when 'c' then 'completed'
        when 'r' then 'retry'
        when 'd' then 'dlq'
        else 'failed'
    end;
$$;
