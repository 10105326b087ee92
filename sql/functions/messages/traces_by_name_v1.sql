-- traces_by_name_v1: the traces that carry a name, oldest first; those of deleted partitions do not show.
--
-- Parameters: p_name
--             p_limit, p_offset
-- Returns:    the number of all of them on every row; then one row per trace of the page. A page
--             without traces is one row whose id is NULL
-- Raises:     54000, see listing_fits_v1
-- Tables:     message_traces, message_trace_names, log_catalog, queues (read)
-- Locks:      none
create or replace function queen.traces_by_name_v1(p_name text, p_limit int, p_offset int)
returns table (total bigint, id uuid, event_type text, data text, consumer_group text, worker_id text,
               created_at timestamptz, names text, transaction_id bytea, partition_id uuid, queue text, partition text)
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    with visible as not materialized (
        select m.*, queen.name_plain_v1(p.queue) as queue, queen.partition_label_v1(p.partition) as partition,
               n.created_at as named_at, n.trace_id
        from queen.message_trace_names n
        cross join lateral (select * from queen.message_traces t where t.id = n.trace_id limit 1) as m
        cross join lateral queen.partition_names_v1(queen.job_partition_v1(m.partition_id)) as p
        where n.trace_name = p_name
    ), page as materialized (
        select * from visible v order by v.named_at, v.trace_id limit p_limit offset p_offset
    )
    select a.total, t.id, t.event_type, t.data, t.consumer_group, t.worker_id, t.created_at,
           (select json_agg(queen.name_plain_v1(o.trace_name) order by o.trace_name)::text
            from queen.message_trace_names o where o.trace_id = t.id),
           t.transaction_id, t.partition_id, t.queue, t.partition
    from (select count(*) as total from visible) as a
    left join page t on true
    where queen.listing_fits_v1((select sum(octet_length(b.data)) from page b))
    order by t.created_at, t.id;
$$;
