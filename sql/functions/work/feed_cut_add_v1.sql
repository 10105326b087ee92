-- feed_cut_add_v1: records that a partition has lost the messages of a range of offsets, if its
-- tenant has a feed.
--
-- Parameters: p_partition_id  NULL, like both offsets: the queue has lost all its messages
-- Tables:     feed_cuts (insert), feeds, queues, log_deleted_queues (read)
-- Locks:      none
create or replace function queen.feed_cut_add_v1(
    p_queue_id uuid,
    p_partition_id uuid default null,
    p_from_offset bigint default null,
    p_before_offset bigint default null
)
returns void
language plpgsql
as $$
begin
    if not exists (select from queen.feeds) then
        return; -- the look-up below would slow retention by a seventh
    end if;
    insert into queen.feed_cuts (
        tenant, partition_id, from_offset, before_offset, queue, namespace, writer)
    select feeds.tenant, p_partition_id, p_from_offset, p_before_offset,
           queen.name_plain_v1(holder.name), holder.namespace,
           case when holder.namespace is not null then pg_current_xact_id() end
    from (
        select queues.name, queues.namespace
        from queen.queues
        where queues.id = p_queue_id and queues.filter_of is null
        union all
        select deleted.name, deleted.feed_namespace
        from queen.log_deleted_queues deleted
        where deleted.queue_id = p_queue_id
        limit 1
    ) as holder
    join queen.feeds on feeds.tenant = queen.name_tenant_v1(holder.name)::uuid;
end
$$;
