-- claim_covers_v1: whether a token's queues claim covers a plain name.
--
-- Parameters: p_prefixes  claim_prefixes_v1 of the claim. Only a name that is not listed needs it.
create or replace function queen.claim_covers_v1(p_claim jsonb, p_prefixes text[], p_plain text)
returns boolean
language sql immutable
as $$
    select (p_claim ? p_plain or p_plain ^@ any (p_prefixes)) is true;
$$;
