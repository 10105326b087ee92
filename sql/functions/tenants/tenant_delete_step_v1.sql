-- tenant_delete_step_v1: tenant_delete_step_v2 for hosts of 0.2.0. Returns whether anything was deleted.
create or replace function queen.tenant_delete_step_v1(p_tenant uuid)
returns boolean
language plpgsql
as $$
begin
    return (queen.tenant_delete_step_v2(p_tenant)).deleted > 0;
end
$$;
