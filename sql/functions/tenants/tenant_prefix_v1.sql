-- tenant_prefix_v1: what precedes a tenant's key/value namespaces as stored. Clients cannot use a
-- slash in a namespace, so no two tenants share one.
create or replace function queen.tenant_prefix_v1(p_tenant text)
returns text
language sql immutable
as $$
    select case when p_tenant = queen.tenant_default_v1() then '' else p_tenant || '/' end;
$$;
