-- log_timers_store_v1: stores the messages of fired timers or schedules, without deduplication or a size limit.
--
-- Parameters: p_queues, p_partitions, p_counts, p_hashes, p_blobs  aligned: one segment for each partition
-- Returns:    a row per partition, with its number of messages and the offset of the last one
-- Tables:     queues (read), those of log_provision_v1 and log_allocate_v1
-- Locks, in order: those of log_provision_v1 (only when something is missing), log_partitions FOR NO KEY UPDATE
--             ascending by id
create or replace function queen.log_timers_store_v1(p_queues text[], p_partitions text[], p_counts int[],
                                                     p_hashes bytea[], p_blobs bytea[])
returns table (queue text, partition text, fired bigint, partition_id uuid, last_offset bigint)
language plpgsql
as $$
#variable_conflict use_column
declare
    v_ids uuid[];
    v_stored bigint;
begin
    for i in 1 .. cardinality(p_queues) loop
        if length(p_hashes[i]) <> 16 * p_counts[i] then
            raise exception 'QTIMER queue "%", partition "%": % bytes of hashes for % messages',
                p_queues[i], p_partitions[i], length(p_hashes[i]), p_counts[i] using errcode = '22023';
        end if;
    end loop;
    for v_try in 1 .. 2 loop
        select array_agg(p.id order by p.id), array_agg(u.queue order by p.id),
               array_agg(u.partition order by p.id), array_agg(u.count order by p.id),
               array_agg(u.hashes order by p.id), array_agg(u.blob order by p.id)
        into v_ids, p_queues, p_partitions, p_counts, p_hashes, p_blobs
        from unnest(p_queues, p_partitions, p_counts, p_hashes, p_blobs) as u (queue, partition, count, hashes, blob)
        left join queen.queues q on q.name = u.queue
        left join lateral queen.log_partition_named_v1(q.id, u.partition) as p on true;
        exit when array_position(v_ids, null) is null;
        perform queen.log_provision_v1(p_queues, p_partitions);
    end loop;
    perform queen.log_partitions_lock_v1(v_ids, true);
    return query
    select p_queues[a.ordinal], p_partitions[a.ordinal], p_counts[a.ordinal]::bigint,
           v_ids[a.ordinal], a.base_offset + p_counts[a.ordinal] - 1
    from queen.log_allocate_v1(v_ids, p_counts, p_hashes, p_blobs, null) as a;
    get diagnostics v_stored = row_count;
    if v_stored < cardinality(p_queues) then
        raise exception 'QTIMER a partition was deleted meanwhile' using errcode = '40001';
    end if;
end
$$;
