-- log_deleted_purge_v1: one bounded step of deleting what deleted queues have left.
--
-- Parameters: p_max_partitions, p_max_rows  bounds of the step; rows count per table
--             (those that one statement deletes; after 0.1 s no other is begun)
-- Returns:    rows deleted, and partitions that are done with; 0 = nothing is left
-- Algorithm:  a deleted queue gives up more partitions once those before them are done with.
-- Tables:     those of log_deleted_partition_v1 and log_deleted_queue_v1
-- Locks:      log_deleted_partitions FOR UPDATE SKIP LOCKED, then those of log_deleted_queue_v1.
create or replace function queen.log_deleted_purge_v1(p_max_partitions int, p_max_rows int)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    v_id uuid;
    v_total bigint := 0;
    v_step record;
    v_until constant timestamptz := clock_timestamp() + interval '100 milliseconds';
begin
    for v_id in
        select d.partition_id from queen.log_deleted_partitions d
        order by d.partition_id limit p_max_partitions for update skip locked
    loop
        exit when v_total >= p_max_rows or clock_timestamp() > v_until;
        v_step := queen.log_deleted_partition_v1(v_id, p_max_rows);
        v_total := v_total + v_step.deleted + v_step.finished::int;
    end loop;
    if v_total = 0 then
        select coalesce(sum(cardinality(queen.log_deleted_queue_v1(t.queue_id)) + 1), 0) into v_total
        from (select d.queue_id from queen.log_deleted_queues d limit 1 for update skip locked) as t;
    end if;
    return v_total;
end
$$;
