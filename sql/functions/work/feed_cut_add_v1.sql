-- feed_cut_add_v1: records for feed_purge_v1 that a partition has lost its messages before an
-- offset, if its tenant has a feed.
--
-- Tables:     feed_cuts (insert), feeds, queues, log_deleted_queues (read)
-- Locks:      none
create or replace function queen.feed_cut_add_v1(
    p_queue_id uuid, p_partition_id uuid, p_before_offset bigint
)
returns void
language plpgsql
as $$
begin
    if not exists (select from queen.feeds) then
        return; -- the look-up below would slow retention by a seventh
    end if;
    insert into queen.feed_cuts (tenant, partition_id, before_offset)
    select feeds.tenant, p_partition_id, p_before_offset
    from queen.feeds
    where feeds.tenant = (
        select queen.name_tenant_v1(coalesce(
            (select queues.name from queen.queues where queues.id = p_queue_id),
            (
                select deleted.name
                from queen.log_deleted_queues deleted
                where deleted.queue_id = p_queue_id
            )))::uuid
    );
end
$$;
