-- job_position_v1: where a group stands in a partition.
--
-- Parameters: p_group  of job_group_v1
-- Returns:    first, last  the stored offsets; committed  never below first - 1
--             leased       the last offset of an ordered cursor's live batch, or else committed
--             cursor       all NULL if it is not made
-- Tables:     log_partitions, log_consumers, those of log_cursor_start_v1 and log_cleared_v1 (read)
-- Locks:      none
create or replace function queen.job_position_v1(
    p_group queen.log_groups,
    p_partition_id uuid,
    p_now timestamptz,
    out partition text,
    out first bigint,
    out last bigint,
    out committed bigint,
    out leased bigint,
    out cursor queen.log_consumers
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_partition queen.log_partitions;
begin
    select * into v_partition from queen.log_partition_v1(p_partition_id);
    select *
    into cursor
    from queen.log_cursor_v1(p_partition_id, p_group.consumer_group) as c
    where c.epoch >= p_group.id;
    partition := queen.partition_label_v1(v_partition.name);
    first := coalesce(
        (select k.upto + 1 from queen.log_cleared_v1(p_group.queue_id, p_partition_id) as k),
        v_partition.log_start);
    last := v_partition.last_offset;
    committed := greatest(
        coalesce(
            cursor.committed,
            queen.log_cursor_start_v1(v_partition, p_group.cursors_from, p_group.cursors_epoch)),
        first - 1);
    leased := greatest(
        committed, case when queen.lease_is_live_v1(cursor, p_now) then cursor.batch_end end);
end
$$;
