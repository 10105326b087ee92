-- name_stored_v1: a tenant's name as stored. app/worker/access/README.md describes stored names.
create or replace function queen.name_stored_v1(p_tenant text, p_name text)
returns text
language sql immutable
as $$
    select case
        when p_tenant = queen.tenant_default_v1() then p_name
        else p_tenant || '/' || p_name || repeat(' ', 476)
    end;
$$;
