-- feed_backlog_add_v1: adds those of some partitions to the backlog that have a segment without a
-- position.
--
-- Returns:    the time of the oldest such segment; NULL = there is none
-- Tables:     feed_backlog (insert), those of feed_head_v1
-- Locks:      none; the caller holds the feed's turn
create or replace function queen.feed_backlog_add_v1(p_tenant uuid, p_partition_ids uuid[])
returns timestamptz
language plpgsql
as $$
declare
    v_oldest timestamptz;
begin
    with added as (
        insert into queen.feed_backlog (partition_id, tenant, head_at)
        select listed.id, p_tenant, head.created_at
        from unnest(p_partition_ids) as listed (id), queen.feed_head_v1(listed.id) as head
        on conflict do nothing
        returning head_at
    )
    select min(added.head_at) into v_oldest from added;
    return v_oldest;
end
$$;
