-- claim_prefixes_v1: the entries of a token's queues claim that end in *, without it.
create or replace function queen.claim_prefixes_v1(p_claim jsonb)
returns text[]
language plpgsql immutable
as $$
begin
    return array(
        select left(entry.pattern, -1)
        from jsonb_array_elements_text(p_claim) as entry (pattern)
        where right(entry.pattern, 1) = '*'
    );
end
$$;
