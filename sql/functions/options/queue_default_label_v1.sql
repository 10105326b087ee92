-- queue_default_label_v1: the namespace or task that a queue takes from its name.
--
-- Parameters: p_queue  the stored name
--             p_label  namespace: the text before the first dot; task: between the first and the
--                 second
-- Returns:    '' for a name without a dot
create or replace function queen.queue_default_label_v1(p_queue text, p_label text)
returns text
language sql immutable
as $$
    select case
        when position('.' in p_queue) = 0 then ''
        else split_part(
                queen.name_plain_v1(p_queue), '.', case p_label when 'namespace' then 1 else 2 end)
    end;
$$;
