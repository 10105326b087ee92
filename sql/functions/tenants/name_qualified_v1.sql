-- name_qualified_v1: a stored name for reports that span tenants: "<tenant>/<name>", or the name
-- alone for the default tenant.
create or replace function queen.name_qualified_v1(p_stored text)
returns text
language sql immutable
as $$
    select queen.tenant_prefix_v1(queen.name_tenant_v1(p_stored)) || queen.name_plain_v1(p_stored);
$$;
