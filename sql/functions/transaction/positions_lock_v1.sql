-- positions_lock_v1: locks the cursors of a transaction's positions and of its acks in one pass.
--
-- Locks:      log_consumers FOR UPDATE ascending by (partition_id, consumer_group)
create or replace function queen.positions_lock_v1(p_positions jsonb, p_ack_pids uuid[], p_ack_groups text[])
returns void
language plpgsql
as $$
begin
    perform from queen.log_consumers c
    where (c.partition_id, c.consumer_group) in (
        select r.partition_id, r.consumer_group from queen.positions_rows_v1(p_positions) as r
        union all
        select queen.scope_partition_v1(a.id), a.name from unnest(p_ack_pids, p_ack_groups) as a (id, name))
    order by c.partition_id, c.consumer_group
    for update;
end
$$;
