-- log_hashes_v1: all hash rows, restored ones included. The planner inlines it like a view.
--
-- Returns:    at most one row a segment. Restored rows lie below txns_start and before every dedup
--             window.
-- Tables:     log_txns, log_old_txns (read)
create or replace function queen.log_hashes_v1()
returns table (
    partition_id uuid, base_offset bigint, end_offset bigint, created_at timestamptz, hashes bytea
)
language sql stable
as $$
    select *
    from (
        select t.partition_id, t.base_offset, t.end_offset, t.created_at, t.hashes
        from queen.log_txns t
        union all
        select o.partition_id, o.base_offset, o.end_offset, '-infinity', o.hashes
        from queen.log_old_txns o
    ) as h
    where h.hashes is not null;
$$;
