-- claim_covers_v1: whether a token's queues claim covers a plain name. A final * marks a prefix.
create or replace function queen.claim_covers_v1(p_claim jsonb, p_plain text)
returns boolean
language plpgsql immutable
as $$
begin
    return exists (
        select
        from jsonb_array_elements_text(p_claim) as entry (pattern)
        where case
                  when right(entry.pattern, 1) = '*'
                      then starts_with(p_plain, left(entry.pattern, -1))
                  else p_plain = entry.pattern
              end
    );
end
$$;
