-- flow_awaits_outbox_v1: whether the outbox has a job that goes before a held `after` job.
--
-- Tables:     outbox (read)
-- Locks:      none
create or replace function queen.flow_awaits_outbox_v1(p_job queen.flow_jobs)
returns boolean
language plpgsql stable
as $$
declare
    c_first constant bigint := queen.outbox_first_id_v1();
begin
    -- The array keeps the key in the order, so that only outbox_flow can serve it.
    return (
            select true
            from queen.outbox b
            where b.flow is not null
              and b.id >= c_first
              and (b.flow ->> 'key') collate "C" = any (array[queen.name_plain_v1(p_job.key)])
              and (not b.flow ? 'after' or p_job.due_at >= b.pushed_at)
              and queen.name_tenant_v1(b.queue) = queen.name_tenant_v1(p_job.key)
            order by (b.flow ->> 'key') collate "C", b.id
            limit 1
        ) is not null;
end
$$;
