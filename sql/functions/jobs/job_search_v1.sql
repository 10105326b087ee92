-- job_search_v1: the newest stored message of a partition that has a hash, in a range of offsets,
-- inclusive.
--
-- Tables:     log_txns (read)
-- Locks:      none
create or replace function queen.job_search_v1(
    p_partition_id uuid, p_hash bytea, p_from bigint, p_upto bigint
)
returns bigint
language plpgsql stable
as $$
declare
    v_row record;
    v_found bigint;
    v_low constant bigint := coalesce(
        (
            select t.base_offset
            from queen.log_txns t
            where t.partition_id = p_partition_id and t.base_offset <= p_from
            order by t.base_offset desc
            limit 1
        ),
        p_from);
begin
    while p_from <= p_upto loop
        select t.base_offset, t.end_offset, t.hashes || ''::bytea as hashes
        into v_row
        from queen.log_txns t
        where t.partition_id = p_partition_id
          and t.base_offset between v_low and p_upto
          and position(p_hash in t.hashes) > 0
        order by t.base_offset desc
        limit 1;
        exit when not found;
        select max(o)
        into v_found
        from generate_series(
            greatest(v_row.base_offset, p_from), least(v_row.end_offset, p_upto)) as o
        where substr(v_row.hashes, 16 * (o - v_row.base_offset)::int + 1, 16) = p_hash;
        exit when v_found is not null;
        p_upto := v_row.base_offset - 1;
    end loop;
    return v_found;
end
$$;
