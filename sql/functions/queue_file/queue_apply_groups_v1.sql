-- queue_apply_groups_v1: gives a queue's groups these options, and no others.
--
-- Parameters: p_groups     a JSON object with the options of each group
--             p_protected  the queue was protected before the file, and no admin overrides that
-- Returns:    as queues_apply_v1
-- Raises:     SQLSTATE 42710 for a change despite p_protected, and 22023 for a fault of the file
-- Algorithm:  groups that lose all their options come first, to make room for the others.
-- Tables:     those of group_configure_v1
-- Locks:      the caller holds the queue
create or replace function queen.queue_apply_groups_v1(
    p_queue queen.queues, p_groups json, p_protected boolean
)
returns table (kind text, subject text, old_value text, new_value text)
language plpgsql
as $$
declare
    v_group record;
    v_result record;
begin
    for v_group in
        select coalesce(listed.key, stored.key) as name,
               coalesce(listed.value, '{}') as options,
               queen.group_own_options_v1(stored.value)::jsonb as own_options,
               listed.key is null as is_omitted,
               count(listed.key) over (partition by listed.key) > 1 as is_repeated
        from json_each(p_groups) as listed
        full join jsonb_each(p_queue.group_overrides) as stored on stored.key = listed.key
        order by
            exists (select from json_each(listed.value) as own where own.value::text <> 'null'),
            name
    loop
        if v_group.is_repeated then
            raise exception '% is given twice',
                queen.queue_file_place_v1(p_queue.name, v_group.name)
                using errcode = '22023';
        end if;
        perform queen.queue_file_options_v1(p_queue.name, v_group.options::text, v_group.name);
        continue when v_group.options::jsonb = v_group.own_options;
        begin
            select *
            into v_result
            from queen.group_configure_v1(
                p_queue.name,
                v_group.name,
                jsonb_build_object('mode', 'replace', 'override', true, 'options', v_group.options),
                p_admin => true);
        exception when data_exception then
            raise exception '%: %', queen.queue_file_place_v1(p_queue.name, v_group.name), sqlerrm
                using errcode = sqlstate;
        end;
        continue when v_result.changed = '{}';
        if p_protected then
            raise exception 'queue "%" is protected, and the file differs in the group "%"; '
                'an admin can apply it with override',
                left(queen.name_plain_v1(p_queue.name), 64), left(v_group.name, 64)
                using errcode = '42710';
        end if;
        return query
        values ('group', v_group.name, nullif(v_group.own_options, '{}')::text,
                nullif(v_result.answer -> 'ownOptions', '{}')::text),
               ('group_audit', v_group.name, array_to_string(v_result.changed, ','), null);
        return query
        select 'warning', format('group "%s": %s', left(v_group.name, 64), warning), null, null
        from jsonb_array_elements_text(v_result.warnings) as warning
        union all
        select 'warning',
               format(
                   'the file omits the group "%s", so it inherits all options again; to keep its '
                   'own, copy it from an export',
                   left(v_group.name, 64)),
               null, null
        where v_group.is_omitted;
    end loop;
end
$$;
