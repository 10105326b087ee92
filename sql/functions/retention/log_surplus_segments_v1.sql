-- log_surplus_segments_v1: the next segments that the keeper has to split for retentionKeepLast
-- (README.md).
--
-- Returns:    the rows of up to 50 spared partitions, and of no further one after 16 MiB
--             source_id  the spared partition; partition_id is that, or one of its copies
--             before, frames  the first offset that stays, and the segment's messages before it
--             blob  NULL in the only row of a partition that has nothing to split any more
-- Algorithm:  log_surplus_cut_v1 has a subtransaction for each, and PostgreSQL caches only 64.
-- Tables:     log_spared, log_partitions, queues, those of log_straddling_v1 (read)
-- Locks:      none
create or replace function queen.log_surplus_segments_v1()
returns table (
    source_id uuid, partition_id uuid, before bigint, frames bigint, digest bytea, blob bytea
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_before bigint;
    v_bytes bigint := 0;
begin
    for source_id in
        select spared.partition_id from queen.log_spared spared where spared.has_surplus limit 50
    loop
        select part.last_offset + 1 - queue.retention_keep_last
        into v_before
        from queen.log_partition_v1(source_id) as part,
             queen.log_queue_of_v1(source_id) as queue,
             queen.log_head_v1(source_id, 0) as head
        where part.last_offset + 1 - queue.retention_keep_last
            between head.base_offset + 1 and head.end_offset;

        for partition_id, before, frames, digest, blob in
            select segment.partition_id, segment.before, segment.before - segment.base_offset,
                   sha256(segment.blob), segment.blob
            from (select) as always
            left join queen.log_straddling_v1(source_id, v_before) as segment on true
        loop
            v_bytes := v_bytes + coalesce(length(blob), 0);
            return next;
        end loop;
        exit when v_bytes >= 16 << 20;
    end loop;
end
$$;
