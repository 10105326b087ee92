-- lease_holders_trim_v1: leaves each tenant its newest 10,000 names, and those of its live leases.
--
-- Algorithm:  it reads the leases only of a tenant that has more names.
-- Tables:     lease_holders (delete), queues, those of queue_leases_v1 (read)
-- Locks:      the rows deleted, SKIP LOCKED
create or replace function queen.lease_holders_trim_v1()
returns void
language plpgsql
as $$
declare
    c_kept constant int := 10000;
    v_tenant text;
begin
    for v_tenant in
        select holder.tenant
        from queen.lease_holders as holder
        group by holder.tenant
        having count(*) > c_kept
    loop
        delete from queen.lease_holders
        where lease_holders.ctid = any (array(
            select surplus.ctid
            from queen.lease_holders as surplus
            where surplus.tenant = v_tenant
              and surplus.tag = any (array(
                  (
                      select holder.tag
                      from queen.lease_holders as holder
                      where holder.tenant = v_tenant
                      order by holder.seen_at desc
                      offset c_kept
                  )
                  except
                  select queen.lease_tag_v1(lease.lease_id) collate "C"
                  from queen.queues
                  cross join lateral queen.queue_leases_v1(queues.id) as lease
                  where queen.name_tenant_v1(queues.name) = v_tenant
              ))
            for update skip locked
        ));
    end loop;
end
$$;
