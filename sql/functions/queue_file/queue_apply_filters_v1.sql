-- queue_apply_filters_v1: gives a queue's groups the conditions that a queue file lists.
--
-- Parameters: p_groups     the groups that the file lists, as of queue_apply_groups_v1
--             p_filters    an object with {condition, mode, conflates} for each of them that has
--                          `where`, as filter_open_v1 takes these
--             p_protected  as of queue_apply_groups_v1
-- Returns:    as queues_apply_v1
-- Raises:     SQLSTATE 42710 for a change despite p_protected, and those of filter_open_v1
-- Algorithm:  a condition that the file omits stays, because consumers make filtered groups too.
-- Tables:     those of queue_filters_v1, filter_open_v1 and filter_change_v1
-- Locks:      those of the last two. The caller holds the queue, and the lock of readers_turn_v1
--             unless p_filters is empty.
create or replace function queen.queue_apply_filters_v1(
    p_queue queen.queues, p_groups jsonb, p_filters jsonb, p_protected boolean
)
returns table (kind text, subject text, old_value text, new_value text)
language plpgsql
as $$
declare
    v_group record;
begin
    -- 1. Warn of the conditions that the file omits.
    return query
    select 'warning',
           format(
               'the file omits where for the group "%s", so its condition stays; copy it from an '
               'export, or remove it with "where": null',
               left(stored.name, 64)),
           null, null
    from queen.queue_filters_v1(p_queue.id) as stored
    where stored.condition is not null and p_groups ? stored.name and not p_filters ? stored.name
    order by stored.name;

    -- 2. Set those that differ.
    for v_group in
        select listed.key as name, wanted.*, stored.condition as old_condition,
               stored.name is not null as is_filtered
        from jsonb_each(p_filters) as listed
        cross join jsonb_to_record(listed.value)
            as wanted (condition text, mode text, conflates boolean)
        left join queen.queue_filters_v1(p_queue.id) as stored on stored.name = listed.key
        where wanted.condition <> coalesce(stored.condition, '')
        order by listed.key
    loop
        if p_protected then
            raise exception 'queue "%" is protected, and the file differs in the condition of the '
                'group "%"; an admin can apply it with override',
                left(queen.name_plain_v1(p_queue.name), 64), left(v_group.name, 64)
                using errcode = '42710';
        end if;
        begin
            if v_group.is_filtered then
                perform queen.filter_change_v1(v_group.name, p_queue.name, v_group.condition);
            else
                perform queen.filter_open_v1(
                    p_queue.name, v_group.name, v_group.condition, v_group.mode, '',
                    v_group.conflates);
            end if;
        exception when data_exception then
            raise exception '%: %', queen.queue_file_place_v1(p_queue.name, v_group.name), sqlerrm
                using errcode = sqlstate;
        end;
        return query
        values ('filter', v_group.name, to_json(v_group.old_condition)::text,
                to_json(nullif(v_group.condition, ''))::text),
               ('group_audit', v_group.name, 'where', null);
    end loop;
end
$$;
