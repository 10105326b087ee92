-- queue_size_forget_absent_v1: queue_size_forget_v1, for a call other than a pop that moves a
-- group's cursor. If the group is absent, its lag there may count now (cursor_is_absent_v1).
--
-- Tables:     log_catalog, those of group_is_absent_v1 (read), those of queue_size_forget_v1
-- Locks:      none
create or replace function queen.queue_size_forget_absent_v1(p_partition_id uuid, p_group text)
returns void
language plpgsql
as $$
begin
    perform queen.queue_size_forget_v1(catalog.queue_id)
    from queen.log_catalog_v1(p_partition_id) as catalog
    where queen.group_is_absent_v1(catalog.queue_id, p_group);
end
$$;
