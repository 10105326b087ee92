-- filter_copies_clear_v1: clears the filtered groups' copies of partitions that a step has cleared.
--
-- Algorithm:  the groups move to the end at once. Copies are deleted as far as their originals are,
--             so the step stays bounded.
-- Tables:     those of the functions called
-- Locks, in order: the partitions of the copies FOR NO KEY UPDATE, those of log_clear_v1. The
--             caller holds the source's partitions, and has ended their leases.
create or replace function queen.filter_copies_clear_v1(p_partition_ids uuid[])
returns void
language plpgsql
as $$
declare
    v_ids uuid[];
    v_starts bigint[];
begin
    select array_agg(copies.id), array_agg(original.log_start)
    into v_ids, v_starts
    from unnest(p_partition_ids) as cleared (id),
         queen.filter_partitions_v1(cleared.id) as copies,
         queen.log_partition_v1(cleared.id) as original;
    if v_ids is null then
        return;
    end if;
    perform queen.log_partitions_lock_v1(v_ids, p_wait => true);
    perform queen.log_clear_v1(v_ids, p_all => true, p_step => 0);
    perform queen.log_segments_delete_v1(
        array_agg(copies.id), array_agg(queen.filter_offset_v1(copies.id, copies.start) - 1),
        p_step => null)
    from unnest(v_ids, v_starts) as copies (id, start);
end
$$;
