-- log_active_v1: the partitions of a queue that are not at rest.
--
-- Tables:     those of log_listed_v1
-- Locks:      none
create or replace function queen.log_active_v1(p_queue_id uuid)
returns table (id uuid)
language sql stable
as $$
    select distinct w.partition_id from queen.log_listed_v1(p_queue_id, 0) as w;
$$;
