-- name_filter_v1: the stored name of the hidden queue that would serve a filtered group.
--
-- Parameters: p_source  the stored name of the queue that the group pops
-- Algorithm:  it has the form of a tenant's name, so no client can send it, and name_plain_v1 and
--             name_tenant_v1 give those of the source. A # stands in place of the slash, and the
--             padding begins with a digest of the group.
create or replace function queen.name_filter_v1(p_source text, p_group text)
returns text
language sql stable
as $$
    select queen.name_tenant_v1(p_source) || '#' || queen.name_plain_v1(p_source)
        || rpad(encode(sha256(convert_to(p_group, 'UTF8')), 'hex'), 476);
$$;
