-- dlq_list_v2: dead letters, newest first.
--
-- Parameters: p_queue .. p_reason  as for dlq_matching_v1
--             p_limit, p_offset
-- Returns:    one row per dead letter
-- Raises:     54000, see listing_fits_v1
-- Tables:     log_dlq, log_partitions, queues (read)
-- Locks:      none
create or replace function queen.dlq_list_v2(p_queue text, p_group text, p_partition text,
                                             p_from timestamptz, p_to timestamptz, p_reason text,
                                             p_limit int, p_offset int)
returns table (id uuid, transaction_id bytea, partition_id uuid, queue text, partition text,
               consumer_group text, error text, retry_count int, payload bytea, message_id uuid,
               created_at timestamptz, failed_at timestamptz)
language sql volatile -- so that it is not inlined: a malformed time is refused whatever rows there are
as $$
    with page as materialized (
        select d.*, queen.name_plain_v1(q.name) as queue, p.name as partition
        from queen.dlq_matching_v1(p_queue, p_group, p_partition, p_from, p_to, p_reason) as d
        join queen.log_partitions p on p.id = d.partition_id
        join queen.queues q on q.id = p.queue_id
        order by d.failed_at desc, d.id
        limit greatest(p_limit, 0) offset greatest(p_offset, 0)
    )
    select g.id, g.transaction_id, g.partition_id, g.queue, g.partition, g.consumer_group, g.error, g.retry_count,
           g.payload, g.message_id, g.created_at, g.failed_at
    from page g
    where queen.listing_fits_v1((select sum(length(b.payload)) from page b))
    order by g.failed_at desc, g.id;
$$;
