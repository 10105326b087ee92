-- queue_size_cutoff_v1: how far a queue's size limit would delete now.
--
-- Parameters: p_queue  with the options to try
-- Returns:    cutoff    the segments from before it go, unless they are spared; NULL = none
--             is_exact  false if the queue is too large to read; cutoff is then NULL or infinity
-- Algorithm:  it reads the sizes of up to c_most_segments segments. A larger queue fits if the
--             keeper's count says so, or else if the sample puts it below half of the limit.
-- Tables:     log_segments, log_partitions, those of log_filled_v1, queue_bytes_v1 and
--             queue_load_v1 (read)
-- Locks:      none
create or replace function queen.queue_size_cutoff_v1(
    p_queue queen.queues, out cutoff timestamptz, out is_exact boolean
)
language plpgsql stable
as $$
declare
    c_most_segments constant int := 20000;
    c_limit constant bigint := queen.queue_byte_limit_v1(p_queue);
    v_bytes_per_message numeric;
    v_bytes numeric;
begin
    with sample as (
        select segment.*
        from queen.log_filled_v1() as filled
        cross join lateral queen.log_partition_v1(filled.id) as part
        cross join lateral (
            select stored.created_at, length(stored.blob) as bytes,
                   stored.end_offset - stored.base_offset + 1 as messages,
                   queen.log_spared_until_v1(
                       stored.end_offset, part.last_offset, p_queue.retention_keep_last)
                       is not null as is_spared
            from queen.log_segments stored
            where stored.partition_id = filled.id
            offset 0
        ) as segment
        where filled.queue_id = p_queue.id and filled.oldest_live_at is not null
        limit c_most_segments + 1
    ), summed as (
        select sample.*,
               sum(sample.bytes) over (order by sample.is_spared desc, sample.created_at desc)
                   as bytes_if_kept
        from sample
    )
    select case
               when bool_or(summed.bytes_if_kept > c_limit and summed.is_spared) then 'infinity'
               else max(summed.created_at) filter (where summed.bytes_if_kept > c_limit)
                   + interval '1 microsecond'
           end,
           count(*) <= c_most_segments,
           sum(summed.bytes) / sum(summed.messages)
    into cutoff, is_exact, v_bytes_per_message
    from summed;
    if is_exact then
        return;
    end if;

    v_bytes := coalesce(
        (select counted.bytes from queen.queue_bytes_v1(p_queue.id) as counted
         where counted.is_complete),
        (select 2 * v_bytes_per_message * load.total
         from queen.queue_load_v1(array[p_queue.id]) as load));
    cutoff := case when cutoff is not null or v_bytes > c_limit then timestamptz 'infinity' end;
end
$$;
