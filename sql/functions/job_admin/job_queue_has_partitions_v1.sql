-- job_queue_has_partitions_v1: whether a queue has a partition that clients do not know as Default.
--
-- Tables:     log_catalog (read)
-- Locks:      none
create or replace function queen.job_queue_has_partitions_v1(p_queue_id uuid)
returns boolean
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select exists (
        select
        from queen.log_catalog k
        where k.queue_id = p_queue_id and queen.partition_label_v1(k.name) <> 'Default'
    );
$$;
