-- log_txns_between_v1: the transaction hashes of a partition's messages p_from to p_to, inclusive, in no
-- particular order; those that are purged and not restored are missing.
--
-- Tables:     those of log_hashes_v1
-- Locks:      none; the caller's snapshot counts
create or replace function queen.log_txns_between_v1(p_partition_id uuid, p_from bigint, p_to bigint)
returns table (place bigint, hash bytea)
language plpgsql stable
as $$
#variable_conflict use_column
declare
    v_first bigint;
begin
    select t.base_offset into v_first
    from queen.log_hashes_v1() t
    where t.partition_id = p_partition_id and t.base_offset <= p_from
    order by t.base_offset desc
    limit 1;
    return query
    select k.place, substring(r.hashes from (16 * (k.place - r.base_offset) + 1)::int for 16)
    from (
        -- The concatenation reads a long value once and not once for each hash.
        select t.base_offset, t.end_offset, t.hashes || ''::bytea as hashes
        from queen.log_hashes_v1() t
        where t.partition_id = p_partition_id and t.base_offset >= coalesce(v_first, p_from)
          and t.base_offset <= p_to and t.end_offset >= p_from
        offset 0
    ) as r
    cross join lateral generate_series(greatest(r.base_offset, p_from), least(r.end_offset, p_to)) as k (place);
end
$$;
