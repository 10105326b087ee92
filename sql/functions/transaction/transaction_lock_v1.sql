-- transaction_lock_v1: locks the cursors of a transaction's positions, acks and leases in one pass.
--
-- Parameters: p_lease_pids  all partitions that p_leases may hold; NULL = unknown
-- Returns:    whether it still holds its leases (transaction_lease_lost_v1)
-- Algorithm:  a lease that none of its own cursors holds is looked for as in log_renew_lease_v2.
-- Tables:     log_consumers, and those of the functions called (read)
-- Locks:      log_consumers FOR UPDATE ascending by (partition_id, consumer_group)
create or replace function queen.transaction_lock_v1(p_positions jsonb, p_ack_pids uuid[], p_ack_groups text[],
                                                     p_leases text[], p_lease_pids uuid[])
returns boolean
language plpgsql
as $$
declare
    v_pids uuid[];
    v_groups text[];
    v_positions int;
    v_elsewhere text[];
begin
    select array_agg(r.partition_id) || array(select queen.scope_partition_v1(unnest(p_ack_pids))),
           array_agg(r.consumer_group) || p_ack_groups, count(*)
    into v_pids, v_groups, v_positions
    from queen.positions_rows_v1(p_positions) as r;
    v_elsewhere := array(
        select unnest(p_leases)
        except
        select (select c.worker_id from queen.log_consumers c where c.partition_id = u.id and c.consumer_group = u.name)
        from unnest(v_pids, v_groups) as u (id, name) where p_leases <> '{}');
    if v_elsewhere <> '{}' then
        if p_lease_pids is null then
            p_lease_pids := array(select c.partition_id from queen.log_consumers c
                                  where c.worker_id in (select unnest(v_elsewhere)));
        end if;
        select v_pids || array_agg(c.partition_id), v_groups || array_agg(c.consumer_group) into v_pids, v_groups
        from queen.log_consumers c
        where c.partition_id = any (p_lease_pids) and c.worker_id in (select unnest(v_elsewhere))
          and queen.scope_owns_v1(c.partition_id);
    end if;

    perform from queen.log_consumers c
    where (c.partition_id, c.consumer_group) in (select * from unnest(v_pids, v_groups))
    order by c.partition_id, c.consumer_group
    for update;
    return p_leases = '{}' or not queen.transaction_lease_lost_v1(p_leases, v_pids, v_groups, v_positions);
end
$$;
