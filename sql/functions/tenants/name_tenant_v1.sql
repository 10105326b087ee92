-- name_tenant_v1: the tenant of a stored name. app/worker/access/README.md describes stored names.
create or replace function queen.name_tenant_v1(p_stored text)
returns text
language sql immutable
as $$
    select case
        when octet_length(p_stored) > 512 then left(p_stored, 36)
        else queen.tenant_default_v1()
    end;
$$;
