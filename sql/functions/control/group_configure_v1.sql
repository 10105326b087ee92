-- group_configure_v1: changes the options in which a group differs from its queue.
--
-- Parameters: p_body    the request: options, mode, override, expect
--             p_admin   the caller may override the protection of the queue
--             p_strict  the request has Prefer: handling=strict
-- Returns:    as configure_v2; answer is NULL if there is no such queue
-- Raises:     SQLSTATE 22023 for a bad mode, option or group, and those of its checks
-- Algorithm:  a value becomes the group's own, even if the queue has the same. null inherits again,
--             and in the mode replace so does an absent option.
--             The group need not exist, and is not subscribed by this.
-- Tables:     queues (read), those of group_options_store_v1
-- Locks:      the queues row FOR NO KEY UPDATE, for which no push or claim waits
create or replace function queen.group_configure_v1(
    p_queue text,
    p_group text,
    p_body jsonb,
    p_admin boolean,
    p_strict boolean default false,
    out answer jsonb,
    out warnings jsonb,
    out changed text[],
    out weakened text[]
)
language plpgsql
as $$
declare
    c_mode constant text := coalesce(p_body ->> 'mode', 'merge');
    c_sent constant jsonb := p_body -> 'options';
    v_queue queen.queues;
    v_before queen.queues;
    v_old jsonb;
    v_new jsonb;
    v_spec record;
    v_refusal text;
begin
    -- 1. Check the request, and lock the queue.
    if c_mode not in ('merge', 'replace') then
        raise exception 'mode must be merge or replace, found "%"', left(c_mode, 64)
            using errcode = '22023';
    elsif queen.group_is_reader_v1(p_group) then
        raise exception 'this group is the place of a reading queue, and takes no options; '
            'configure the reading queue or its groups'
            using errcode = '22023';
    end if;
    select *
    into v_queue
    from queen.queues
    where queues.name = p_queue and queen.scope_has_v1(queues.name)
    for no key update;
    if not found then
        return;
    end if;
    v_before := queen.queue_for_group_v1(v_queue, p_group);

    -- 2. Compute the group's own options.
    v_old := coalesce(v_queue.group_overrides -> p_group, '{}');
    v_new := case c_mode when 'merge' then v_old else '{}' end;
    for v_spec in select * from queen.queue_options_v1() as spec where c_sent ? spec.option loop
        perform queen.group_option_check_v1(v_spec);
        v_spec.tolerated := null;
        v_new := v_new - v_spec.col;
        continue when c_sent -> v_spec.option = 'null';
        v_new := v_new
            || jsonb_build_object(
                v_spec.col, queen.configure_value_v1(v_spec, c_sent -> v_spec.option));
    end loop;
    changed := array(
        select spec.option
        from queen.queue_options_v1() as spec
        where v_new -> spec.col is distinct from v_old -> spec.col
    );

    -- 3. Store them unless the queue is protected.
    if p_body -> 'expect' <> 'null' then
        perform queen.configure_expect_check_v1(
            p_body -> 'expect', queen.group_own_options_v1(v_old)::jsonb, changed);
    end if;
    v_refusal := queen.configure_refusal_v1(v_queue, p_body, p_admin, changed);
    if changed = '{}' then
        perform queen.await_standby_v1();
    elsif v_refusal is not null then
        warnings := jsonb_build_array(v_refusal);
        changed := '{}';
    else
        perform queen.group_options_store_v1(v_queue.id, p_group, v_new);
        select * into v_queue from queen.queues where queues.id = v_queue.id;
    end if;

    -- 4. Build the answer and the warnings.
    answer := jsonb_build_object(
        'configured', true,
        'queue', queen.name_plain_v1(p_queue),
        'consumerGroup', p_group,
        'options', queen.group_options_json_v1(v_queue, p_group),
        'ownOptions', queen.group_own_options_v1(v_queue.group_overrides -> p_group));
    weakened := '{}';
    warnings := coalesce(warnings, queen.configure_ignored_v1(p_body, answer -> 'options'))
        || queen.configure_rate_warnings_v1(
            v_before, queen.queue_for_group_v1(v_queue, p_group), p_group);
    perform queen.configure_strict_check_v1(warnings) where p_strict;
end
$$;
