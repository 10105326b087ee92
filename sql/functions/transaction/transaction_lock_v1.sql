-- transaction_lock_v1: locks the cursors of a transaction's positions, acks and leases in one pass.
--
-- Parameters: p_lease_pids  all partitions that p_leases may hold; NULL = unknown
-- Returns:    whether it still holds its leases (transaction_lease_lost_v1)
-- Algorithm:  a lease that none of its own cursors holds is looked for by log_leased_v1.
-- Tables:     log_consumers, and those of the functions called (read)
-- Locks:      log_consumers FOR UPDATE ascending by (partition_id, consumer_group)
create or replace function queen.transaction_lock_v1(
    p_positions jsonb, p_ack_pids uuid[], p_ack_groups text[], p_leases text[], p_lease_pids uuid[]
)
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
           array_agg(r.consumer_group) || p_ack_groups,
           count(*)
    into v_pids, v_groups, v_positions
    from queen.positions_rows_v1(p_positions) as r;
    v_elsewhere := array(
        select unnest(p_leases)
        except
        select (select c.worker_id from queen.log_cursor_v1(u.id, u.name) as c)
        from unnest(v_pids, v_groups) as u (id, name)
        where p_leases <> '{}'
        except
        select l.id
        from unnest(p_leases) as l (id)
        where (
                  select queen.job_cursor_is_v1(j.partition_id, g.consumer_group)
                  from queen.jobs_leased_v1(l.id) as j
                  join queen.log_groups g on g.id = j.group_id
                  limit 1
              )
    );
    if v_elsewhere <> '{}' then
        select v_pids || l.partition_ids, v_groups || l.groups
        into v_pids, v_groups
        from queen.log_leased_v1(v_elsewhere, p_lease_pids) as l;
    end if;

    perform
    from queen.log_cursors_lock_v1(
        array(select queen.job_partition_v1(u.id) from unnest(v_pids) as u (id)), v_groups);
    return p_leases = '{}'
        or not queen.transaction_lease_lost_v1(p_leases, v_pids, v_groups, v_positions);
end
$$;
