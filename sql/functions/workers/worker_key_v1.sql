-- worker_key_v1: a hash of the caller's scope and a name, such as the id of a worker.
create or replace function queen.worker_key_v1(p_name text)
returns bytea
language sql stable
as $$
    select sha256(
        convert_to(coalesce(queen.scope_v1(), queen.scope_tenant_v1()) || E'\n' || p_name, 'UTF8'));
$$;
