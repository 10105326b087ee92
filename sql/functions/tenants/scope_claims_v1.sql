-- scope_claims_v1: whether the caller's queues claim covers a plain name. A final * marks a prefix.
create or replace function queen.scope_claims_v1(p_plain text)
returns boolean
language plpgsql stable
as $$
begin
    return exists (select 1 from jsonb_array_elements_text(queen.scope_queues_v1()) as e (pattern)
                   where case when right(e.pattern, 1) = '*' then starts_with(p_plain, left(e.pattern, -1))
                              else p_plain = e.pattern end);
end
$$;
