-- filter_positions_v1: translates the offsets of the positions in hidden queues.
--
-- Parameters: p_positions  as positions_prepare_v1 returns them
-- Algorithm:  a position outside the judged messages locks the group's place after other cursors.
--             So it can deadlock with the keeper, and then one of the two is repeated.
-- Tables, Locks: those of filter_move_v1
create or replace function queen.filter_positions_v1(p_positions jsonb)
returns jsonb
language plpgsql
as $$
declare
    v_hidden record;
    v_offsets jsonb; -- by place
begin
    for v_hidden in
        select placed.queue_id as id, array_agg(source.id) as partition_ids,
               array_agg(
                   coalesce(
                       placed.next_offset - 1,
                       queen.log_offset_at_v1(source.id, start.moment, start.epoch))) as targets
        from queen.positions_rows_v1(p_positions) as placed,
             queen.partition_shown_v1(placed.partition_id) as source (id),
             queen.group_metadata_v1(placed.queue_id, placed.consumer_group) as subscription,
             queen.log_subscription_start_v1(subscription) as start
        where queen.name_is_filter_v1(placed.queue)
        group by placed.queue_id
        order by placed.queue_id
    loop
        perform queen.filter_move_v1(hidden, v_hidden.partition_ids, v_hidden.targets)
        from queen.queues hidden
        where hidden.id = v_hidden.id;
    end loop;
    if not found then
        return p_positions;
    end if;

    select jsonb_object_agg(
        placed.place,
        jsonb_build_object(
            'offset', queen.filter_offset_v1(placed.partition_id, placed.next_offset)))
    into v_offsets
    from queen.positions_rows_v1(p_positions) as placed
    where queen.name_is_filter_v1(placed.queue);
    return (
        select jsonb_agg(entry || coalesce(v_offsets -> (place - 1)::text, '{}') order by place)
        from jsonb_array_elements(p_positions) with ordinality as listed (entry, place)
    );
end
$$;
