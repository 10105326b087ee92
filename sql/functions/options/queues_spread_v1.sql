-- queues_spread_v1: the queues of all tenants whose spread_in_effect_v1 differs from that of a new
-- queue.
--
-- Parameters: p_digest  of the list that the caller has; 0 for an empty list without a default
-- Returns:    no row if that list is current; otherwise the new digest with each stored name, and
--             with NULL for the default
-- Algorithm:  a queue that DeleteQueue has closed counts as deleted, so that call need not wait a
--             second time.
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.queues_spread_v1(p_digest bigint)
returns table (digest bigint, name text, spread bigint)
language plpgsql stable
as $$
#variable_conflict use_column
declare
    c_default constant int := queen.spread_default_v1();
begin
    return query
    with listed as (
        select q.id, q.name, queen.spread_in_effect_v1(q.spread, q.lease_scope) as spread
        from queen.queues q
        where c_default = 0
          and (q.spread > 0 or q.lease_scope = 'message')
          and (q.sqs_closed_until > now()) is not true
        union all
        select q.id, q.name, queen.spread_in_effect_v1(q.spread, q.lease_scope)
        from queen.queues q
        where c_default <> 0
          and queen.spread_in_effect_v1(q.spread, q.lease_scope) <> c_default
          and (q.sqs_closed_until > now()) is not true
    )
    select d.digest, l.name, l.spread::bigint
    from (
             select coalesce(bit_xor(uuid_hash_extended(id, spread)), 0) # c_default as digest
             from listed
         ) as d,
         (
             select name, spread
             from listed
             union all
             select null, c_default
         ) as l
    where d.digest <> p_digest;
end
$$;
