-- dlq_pending_copy_v1: a copy that will bring a dead letter's message to its group again.
--
-- Parameters: p_partition_id, p_group, p_offset  of the dead letter
-- Returns:    the copy's offset, or NULL. Always NULL in a queue that deletes unconsumed messages
--             by age, because the copy may be about to expire.
-- Tables:     dlq_copies (read); those of dlq_group_will_get_v1
-- Locks:      none
create or replace function queen.dlq_pending_copy_v1(
    p_partition_id uuid, p_group text, p_offset bigint
)
returns bigint
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    v_origin constant bigint := queen.dlq_origin_v1(p_partition_id, p_offset);
    v_newest constant bigint := (
        select max(c."offset")
        from queen.dlq_copies c
        where c.partition_id = p_partition_id and c.origin = v_origin
    );
begin
    if v_newest > p_offset then
        return case
            when queen.dlq_group_will_get_v1(p_partition_id, p_group, v_newest) then v_newest
        end;
    end if;
    return null;
end
$$;
