-- scope_claims_v1: whether the caller's queues claim covers a plain name.
create or replace function queen.scope_claims_v1(p_plain text)
returns boolean
language sql stable
as $$
    select queen.claim_covers_v1(
        queen.scope_queues_v1(), queen.claim_prefixes_v1(queen.scope_queues_v1()), p_plain);
$$;
