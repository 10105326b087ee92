-- log_deleted_purge_v1: one bounded step of deleting what deleted queues have left.
--
-- Parameters: p_max_partitions, p_max_rows  bounds of the step; rows count per table
--             (those that one statement deletes; after 0.1 s no other is begun)
-- Returns:    rows deleted, and partitions that are done with; 0 = nothing is left
-- Algorithm:  a deleted queue gives up more partitions once those before them are done with.
-- Tables:     log_deleted_partitions, log_segments, log_txns, log_old_txns (delete), those of log_deleted_queue_v1
--             and log_deleted_attached_v1
-- Locks:      log_deleted_partitions FOR UPDATE SKIP LOCKED, then those of log_deleted_queue_v1. Nobody else uses those rows.
create or replace function queen.log_deleted_purge_v1(p_max_partitions int, p_max_rows int)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    v_id uuid;
    v_total bigint := 0;
    v_segments bigint;
    v_txns bigint;
    v_attached bigint;
    v_until constant timestamptz := clock_timestamp() + interval '100 milliseconds';
begin
    for v_id in
        select d.partition_id from queen.log_deleted_partitions d
        order by d.partition_id limit p_max_partitions for update skip locked
    loop
        exit when v_total >= p_max_rows or clock_timestamp() > v_until;
        delete from queen.log_segments s
        where s.partition_id = v_id and queen.storage_pace_v1(length(s.blob))
          and s.base_offset <= (select max(t.base_offset)
                                from (select x.base_offset from queen.log_segments x
                                      where x.partition_id = v_id order by x.base_offset limit p_max_rows) as t);
        get diagnostics v_segments = row_count;
        delete from queen.log_txns s
        where s.partition_id = v_id and queen.storage_pace_v1(length(s.hashes))
          and s.base_offset <= (select max(t.base_offset)
                                from (select x.base_offset from queen.log_txns x
                                      where x.partition_id = v_id order by x.base_offset limit p_max_rows) as t);
        get diagnostics v_txns = row_count;
        v_attached := queen.log_deleted_attached_v1(array[v_id], p_max_rows);
        v_total := v_total + v_segments + v_txns + v_attached;
        if greatest(v_segments, v_txns, v_attached) < p_max_rows then
            delete from queen.log_old_txns o where o.partition_id = v_id and o.blob is not null;
            delete from queen.log_deleted_partitions d where d.partition_id = v_id;
            v_total := v_total + 1;
        end if;
    end loop;
    if v_total = 0 then
        select coalesce(sum(cardinality(queen.log_deleted_queue_v1(t.queue_id)) + 1), 0) into v_total
        from (select d.queue_id from queen.log_deleted_queues d limit 1 for update skip locked) as t;
    end if;
    return v_total;
end
$$;
