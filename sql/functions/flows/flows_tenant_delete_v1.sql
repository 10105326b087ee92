-- flows_tenant_delete_v1: deletes what the step keeps about a tenant that has no row in flow_jobs
-- any more.
--
-- Algorithm:  one statement tests that and deletes, so the change of a job that is added meanwhile
--             stays.
-- Tables:     flow_changes, flow_keys, flow_agenda, flow_queues (delete), flow_jobs (read)
-- Locks:      the advisory lock of the step. The caller must hold no row, because a fire may wait
--             under that lock.
create or replace function queen.flows_tenant_delete_v1(p_tenant text)
returns void
language plpgsql
as $$
declare
    c_low constant text := p_tenant || '/';
    c_high constant text := p_tenant || '0'; -- the byte after the slash
begin
    perform pg_advisory_xact_lock(hashtextextended('queen.flows_step', 42));
    with gone as (
        select p_tenant as tenant
        where not exists (
                  select
                  from queen.flow_jobs f
                  where f.key >= c_low and f.key < c_high and queen.name_tenant_v1(f.key) = p_tenant
              )
    ), changes as (
        delete from queen.flow_changes c
        using gone g
        where queen.name_tenant_v1(c.key) = g.tenant
    ), keys as (
        delete from queen.flow_keys k
        using gone g
        where k.key >= c_low and k.key < c_high and queen.name_tenant_v1(k.key) = g.tenant
    ), wakeups as (
        delete from queen.flow_agenda a
        using gone g
        where a.key >= c_low and a.key < c_high and queen.name_tenant_v1(a.key) = g.tenant
    )
    delete from queen.flow_queues q
    using gone g
    where queen.name_tenant_v1(q.queue) = g.tenant;
end
$$;
