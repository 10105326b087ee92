-- group_listed_v1: the first p_most partitions of a group's work list, or those of them in which it has a lease.
--
-- Tables:     log_consumers, those of log_listed_v1 (read)
-- Locks:      none
create or replace function queen.group_listed_v1(p_group queen.log_groups, p_most int, p_leased boolean)
returns table (id uuid)
language sql stable
as $$
    select w.partition_id from (select * from queen.log_listed_v1(p_group.queue_id, p_group.id) limit p_most) as w
    where not p_leased or (select c.batch_end is not null from queen.log_cursor_v1(w.partition_id, p_group.consumer_group) as c);
$$;
