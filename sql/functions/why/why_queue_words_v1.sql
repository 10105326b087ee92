-- why_queue_words_v1: how a finding refers to another queue. A confined caller learns no name
-- outside its claim.
--
-- Returns:    name  plain, or NULL; words  for a sentence
create or replace function queen.why_queue_words_v1(p_queue text)
returns table (name text, words text)
language sql stable
as $$
    select n.name, coalesce('the queue ' || to_json(n.name), 'another queue')
    from (
        select case when queen.scope_has_v1(p_queue) then queen.name_plain_v1(p_queue) end
    ) as n (name);
$$;
