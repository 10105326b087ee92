-- lease_spans_v1: the last offsets of the expired leases that held a message, and that a cursor's
-- attempt_count leaves out.
--
-- Algorithm:  that count starts again whenever a delivery starts at another offset.
create or replace function queen.lease_spans_v1(p_expiries queen.lease_expiries, p_offset bigint)
returns bigint[]
language plpgsql immutable strict
as $$
begin
    return array(
        select upper(s) - 1
        from unnest(p_expiries.spans) as s
        where lower(s) < p_expiries.head and s @> p_offset
    );
end
$$;
