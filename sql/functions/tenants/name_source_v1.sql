-- name_source_v1: the stored name of a hidden queue's source. Any other name stays as it is.
create or replace function queen.name_source_v1(p_stored text)
returns text
language sql immutable
as $$
    select queen.name_stored_v1(queen.name_tenant_v1(p_stored), queen.name_plain_v1(p_stored));
$$;
