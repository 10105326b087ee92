-- log_filled_v1: the partitions with the time of their oldest segment, including the spared ones,
-- whose time is missing from log_catalog.
--
-- Returns:    a caller selects a queue and leaves out NULL times. Each partition then has one row.
-- Algorithm:  a condition inside a branch would keep PostgreSQL from merging the two indexes in
--             the order of time.
-- Tables:     log_catalog, log_spared (read)
-- Locks:      none
create or replace function queen.log_filled_v1()
returns table (id uuid, queue_id uuid, oldest_live_at timestamptz)
language sql stable
as $$
    select catalog.id, catalog.queue_id, catalog.oldest_live_at
    from queen.log_catalog catalog
    union all
    select spared.partition_id, spared.queue_id, spared.oldest_live_at
    from queen.log_spared spared;
$$;
