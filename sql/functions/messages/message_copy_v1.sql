-- message_copy_v1: where a filtered group has a message, and its cursor there. PostgreSQL does not
-- inline it, so a plain group does not pay for its plan.
--
-- Parameters: p_place  the name of the group's place in the partition
-- Returns:    no row if the group has no copy of the message
-- Tables:     those of the functions called (read)
-- Locks:      none
create or replace function queen.message_copy_v1(p_partition_id uuid, p_offset bigint, p_place text)
returns table (
    partition_id uuid,
    "offset" bigint,
    group_id bigint,
    committed bigint,
    consumer queen.log_consumers,
    started_at timestamptz
)
language plpgsql stable
rows 1
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_group constant text := queen.filter_group_v1(p_place);
    v_copy record;
begin
    select * into v_copy
    from queen.filter_copies_v1(p_partition_id, p_offset) as copy
    where copy.consumer_group = c_group;
    if not found then
        return;
    end if;
    return query
    select v_copy.partition_id, v_copy."offset", member.group_id, member.committed, member.cursor,
           queen.group_start_time_v1(member.group_id)
    from queen.log_partition_v1(v_copy.partition_id) as part,
         queen.log_cursors_v1(row(part.*)) as member;
end
$$;
