-- log_txn_row_v1: whether the log of a partition has a row that ends there and was created then.
--
-- Parameters: p_partition_id, p_end, p_at  NULL as p_at = whenever
-- Returns:    false also when the row is purged
-- Tables:     log_txns (read)
-- Locks:      none; the caller's snapshot counts
create or replace function queen.log_txn_row_v1(p_partition_id uuid, p_end bigint, p_at timestamptz)
returns boolean
language plpgsql stable
as $$
declare
    v_row record;
begin
    select t.end_offset, t.created_at into v_row
    from queen.log_txns t
    where t.partition_id = p_partition_id and t.base_offset <= p_end
    order by t.base_offset desc
    limit 1;
    return found and v_row.end_offset >= p_end
           and (p_at is null or (v_row.end_offset = p_end and v_row.created_at = p_at));
end
$$;
