-- dropped_partitions_add_v1: records deleted partitions, so that an erase can find what they have
-- left.
--
-- Parameters: p_rows  their rows of the catalog
--             p_erased  true = record all as erased; false = record those that have traces
-- Tables:     dropped_partitions (insert, update), queues, log_deleted_queues, message_traces
--             (read)
-- Locks:      none of others'
create or replace function queen.dropped_partitions_add_v1(
    p_rows queen.log_catalog[], p_erased boolean
)
returns void
language plpgsql
as $$
begin
    insert into queen.dropped_partitions (id, tenant, digest, erased)
    select catalog.id, queen.name_tenant_v1(queue.name)::uuid,
           queen.dropped_partition_digest_v1(queue.name, catalog.name), p_erased
    from unnest(p_rows) as catalog
    cross join lateral (
        select queues.name
        from queen.queues
        where queues.id = catalog.queue_id
        union all
        select deleted.name
        from queen.log_deleted_queues as deleted
        where deleted.queue_id = catalog.queue_id and deleted.name is not null
        limit 1
    ) as queue
    where p_erased
      or (
          select true
          from queen.message_traces as trace
          where trace.partition_id between catalog.id and queen.partition_last_id_v1(catalog.id)
          limit 1
      )
    on conflict (id)
    do update
    set erased = excluded.erased;
end
$$;
