-- job_hash_at_v1: the hash of the transaction id at an offset; NULL = it is purged.
--
-- Tables:     log_txns (read)
-- Locks:      none
create or replace function queen.job_hash_at_v1(p_partition_id uuid, p_offset bigint)
returns bytea
language plpgsql stable
as $$
begin
    return (
        select case
            when p_offset <= t.end_offset
                then substr(t.hashes, 16 * (p_offset - t.base_offset)::int + 1, 16)
        end
        from queen.log_txns t
        where t.partition_id = p_partition_id and t.base_offset <= p_offset
        order by t.base_offset desc
        limit 1
    );
end
$$;
