-- log_txn_since_v1: where in a partition the hashes of a moment begin.
--
-- Parameters: p_partition_id  the partition
--             p_from, p_to    a range of offsets, inclusive
--             p_at            the moment
-- Returns:    the lowest offset of the range whose row was created at p_at or later; p_to + 1 when there
--             is none
-- Algorithm:  created_at never goes back within a partition, so the range is halved: each step reads the
--             last row that starts at or below the middle.
-- Tables:     log_txns (read)
-- Locks:      none; the caller's snapshot counts
create or replace function queen.log_txn_since_v1(p_partition_id uuid, p_from bigint, p_to bigint, p_at timestamptz)
returns bigint
language plpgsql stable
as $$
declare
    v_low bigint := p_from;         -- everything below is older
    v_high bigint := p_to + 1;      -- everything from here on is not
    v_middle bigint := p_from;      -- first of all the start: mostly nothing is older
    v_row record;
begin
    while v_low < v_high loop
        select t.base_offset, t.end_offset, t.created_at into v_row
        from queen.log_txns t
        where t.partition_id = p_partition_id and t.base_offset <= v_middle
        order by t.base_offset desc
        limit 1;
        if not found or v_row.end_offset < v_low then
            v_low := v_middle + 1;
        elsif v_row.created_at >= p_at then
            v_high := greatest(v_row.base_offset, v_low);
        else
            v_low := greatest(v_row.end_offset, v_middle) + 1;
        end if;
        v_middle := v_high - 1 - (v_high - 1 - v_low) / 2;
    end loop;
    return least(v_high, p_to + 1);
end
$$;
