-- scope_tenant_v1: the caller's tenant.
create or replace function queen.scope_tenant_v1()
returns text
language sql stable
as $$
    select coalesce(left(queen.scope_v1(), 36), queen.tenant_default_v1());
$$;
