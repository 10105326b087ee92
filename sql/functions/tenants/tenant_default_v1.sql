-- tenant_default_v1: the tenant of requests that name none, and of all data stored with tenancy
-- off.
create or replace function queen.tenant_default_v1()
returns text
language sql immutable
as $$
    select '00000000-0000-0000-0000-000000000001'::text;
$$;
