-- configure_v2: creates a queue or changes its options.
--
-- Parameters: p_queue  name ('' is allowed)
--             p_body   the request: namespace, task, options (or the options at top level), mode,
--                 override, expect
--             p_admin  the caller may override the protection of a queue, and delete messages
--             p_literal  every option is meant, so configure_meant_v1 does not apply
--             p_checked  as of reader_options_meant_v1
--             p_created  the caller has just created the queue
-- Returns:    answer     of POST /api/v1/configure
--             warnings   a JSON array of texts; those about protection and weakening come first
--             changed    the names of the options that have a new value
--             weakened   as configure_weakened_v1
-- Algorithm:  merge: an absent key keeps its value, null restores the default, a value sets it.
--             replace: everything from the defaults, but for the options that queue_options_v1
--             marks as kept.
--             create: a queue that exists is refused with SQLSTATE 42710.
--             A new queue is always made from the defaults.
--             Beside an options object, namespace and task count only as texts, and not when the
--             object has them too: clients always send them, also when nobody set them. So in a
--             merge an empty one removes only the label that the name gives. A value of
--             the wrong type or range is refused with SQLSTATE 22023; nothing is written.
--             A job queue from before 2.0.0 keeps retryMode "later" as its default until a call
--             names that option.
--             A profile supplies other defaults. When it changes, options at their old default take
--             the new one.
--             A job queue of 0.4.0 keeps that release's profile until a call turns spread off.
--             A protected queue keeps its options, unless an admin sends override.
-- Tables:     queues (insert, update), queue_changes (insert), group_usage (read), those of
--             configure_loss_check_v1 and reader_configured_v1
-- Locks, in order: those of reader_lock_v1, the queues row FOR UPDATE, those of
--             reader_configured_v1
create or replace function queen.configure_v2(
    p_queue text,
    p_body jsonb,
    p_admin boolean,
    p_literal boolean default false,
    out answer jsonb,
    out warnings jsonb,
    out changed text[],
    out weakened text[],
    p_checked boolean default false,
    p_created boolean default false
)
language plpgsql
as $$
declare
    v_mode text := coalesce(p_body ->> 'mode', 'merge');
    v_options jsonb := case
        when jsonb_typeof(p_body -> 'options') = 'object' then p_body -> 'options'
        else p_body
    end;
    c_title constant text := format('queue "%s"', left(queen.name_plain_v1(p_queue), 48));
    v_old jsonb;
    v_new jsonb;
    v_old_row queen.queues;
    v_new_row queen.queues;
    v_spec record;
    v_value jsonb;
    v_sent jsonb;
    v_profile jsonb;
    v_defaults jsonb;
    v_old_defaults jsonb;
    v_spreads boolean;
    v_later boolean;
    v_dormant boolean;
    v_id uuid;
    v_is_new boolean;
    v_counts_as_new boolean;
    v_refusal text;
begin
    -- 1. Refuse an unknown mode, and wait for other changes of reading queues.
    if v_mode not in ('merge', 'replace', 'create') then
        raise exception 'mode must be merge, replace or create, found "%"', left(v_mode, 64)
            using errcode = '22023';
    end if;
    if v_options ? 'from' then
        perform queen.reader_lock_v1(p_queue, v_options -> 'from');
    end if;

    -- 2. Create the queue if it is missing, and lock its row. The loop repeats if the queue was
    -- deleted between the two statements.
    while v_old is null loop
        insert into queen.queues (id, name, namespace, task, lease_time, retry_delay)
        values (queen.uuid_v7_v1(), p_queue, '', '', 300, queen.retry_delay_default_v1())
        on conflict (name)
        do nothing;
        v_is_new := found;
        v_counts_as_new := v_is_new or queen.schedule_queue_adopt_v1(p_queue);
        if v_counts_as_new then
            v_mode := 'replace';
            v_profile := to_jsonb(queen.host_default_v1('profile'));
        elsif v_mode = 'create' then
            raise exception '% already exists', c_title using errcode = '42710';
        end if;
        select to_jsonb(queues), queues.id
        into v_old, v_id
        from queen.queues
        where queues.name = p_queue
        for update;
    end loop;
    v_old_row := jsonb_populate_record(null::queen.queues, v_old);

    -- 3. Find the profile, and the defaults before and after this call.
    v_profile := coalesce(v_options -> 'profile', v_profile, v_old -> 'profile');
    v_sent := v_options;
    v_options :=
        case
            when p_literal then v_options
            else queen.configure_meant_v1(v_options, v_profile #>> '{}')
        end || jsonb_build_object('profile', v_profile);
    v_spreads := (v_old ->> 'profile' = 'jobs' and v_old -> 'lease_scope' = 'null') is true;
    v_later := v_old_row.later_by_default;
    v_old_defaults := queen.profile_defaults_v1(v_old ->> 'profile', v_spreads, v_later);
    if v_options ? 'retryMode' or v_profile #>> '{}' is distinct from 'jobs' then
        v_later := null;
    end if;
    if v_profile #>> '{}' = 'jobs'
        and (v_options -> 'spread' = 'null' or v_spreads and v_options -> 'spread' in ('0', '"0"'))
    then
        v_spreads := false;
        v_options := '{"leaseScope": null}' || v_options;
    end if;
    v_defaults := queen.profile_defaults_v1(v_profile #>> '{}', v_spreads, v_later);
    v_options := queen.reader_options_meant_v1(
        v_old_row, v_options, p_checked, v_defaults,
        case when not p_literal then queen.configure_client_defaults_v1(v_sent) end,
        p_is_new => v_counts_as_new or p_created);
    -- A profile must not start to delete unconsumed messages, by a period or size limit that has
    -- had no effect so far.
    v_dormant :=
        v_defaults ? 'retention_enabled'
        and v_mode = 'merge'
        and not v_options ? 'retentionEnabled'
        and v_old -> 'retention_enabled' = 'false'
        and (v_old_row.retention_seconds > 0 and not v_options ? 'retentionSeconds'
             or v_old_row.retention_bytes > 0 and not v_options ? 'retentionBytes') is true;

    -- 4. Compute the new value of each option.
    v_new := v_old;
    for v_spec in select * from queen.queue_options_v1() loop
        v_value := v_options -> v_spec.option;
        if v_value is null
            and v_spec.is_label
            and jsonb_typeof(p_body -> v_spec.option) = 'string'
            and (p_body ->> v_spec.option <> ''
                 or v_mode <> 'merge'
                 or v_old ->> v_spec.col = queen.queue_default_label_v1(p_queue, v_spec.option))
        then
            v_value := p_body -> v_spec.option;
        end if;
        continue when v_value is null
            and (v_mode = 'merge' or v_spec.is_kept)
            and (v_defaults -> v_spec.col is not distinct from v_old_defaults -> v_spec.col
                 or v_old -> v_spec.col
                     <> coalesce(v_old_defaults -> v_spec.col, v_spec.default_value)
                 or (v_dormant and v_spec.col = 'retention_enabled'));
        v_value := case
            when v_value <> 'null' then queen.configure_value_v1(v_spec, v_value)
            when v_spec.is_label then to_jsonb(queen.queue_default_label_v1(p_queue, v_spec.option))
            else coalesce(v_defaults -> v_spec.col, v_spec.default_value)
        end;
        v_new := v_new || jsonb_build_object(v_spec.col, v_value);
    end loop;

    -- 5. List the changed options, and store the new values unless the queue is protected.
    changed := array(
        select spec.option
        from queen.queue_options_v1() as spec
        where not (v_new -> spec.col <@ (v_old -> spec.col)
                   and v_new -> spec.col @> (v_old -> spec.col))
    );
    if p_body -> 'expect' <> 'null' then
        perform queen.configure_expect_check_v1(
            p_body -> 'expect',
            case when not v_is_new then queen.queue_options_json_v1(v_old_row)::jsonb end,
            changed);
    end if;
    v_refusal := queen.configure_refusal_v1(v_old_row, p_body, p_admin, changed);
    if v_refusal is not null then
        if changed <> '{}' then
            warnings := jsonb_build_array(v_refusal);
        end if;
        v_new := v_old;
        v_new_row := v_old_row;
        changed := '{}';
    else
        v_new_row := jsonb_populate_record(null::queen.queues, v_new);
        if not p_admin then
            perform queen.configure_loss_check_v1(v_old_row, v_new_row, changed);
        end if;
        execute format(
                'update queen.queues set (%1$s) = '
                '(select %1$s from jsonb_populate_record(null::queen.queues, $1)),'
                ' unconfigured = null, later_by_default = $3 where id = $2',
                (
                    select string_agg(quote_ident(spec.col), ', ')
                    from queen.queue_options_v1() as spec
                ))
            using v_new,
            v_id,
            v_later;
        perform queen.queue_change_add_v1(p_queue)
        where queen.configure_is_listed_v1(v_old_row, v_new_row, v_is_new);
        perform queen.reader_configured_v1(v_old_row, v_new_row);
    end if;

    -- 6. Build the answer.
    answer := jsonb_build_object(
        'configured', true,
        'queueId', v_id,
        'partitionId', null,
        'queue', queen.name_plain_v1(p_queue),
        'namespace', v_new ->> 'namespace',
        'task', v_new ->> 'task',
        'storage', 'segments',
        'options', (
            select jsonb_object_agg(spec.option, v_new -> spec.col)
            from queen.queue_options_v1() as spec
            where not spec.is_label and v_new -> spec.col <> 'null'
        ));
    if v_options ? 'paused' and v_new -> 'paused' <> 'true' and v_new -> 'paused_groups' <> 'null'
    then
        answer := answer || jsonb_build_object('pausedGroups', v_new -> 'paused_groups');
    end if;
    if v_sent ? 'from' or v_new_row.reads_from is not null then
        answer := answer || jsonb_build_object('route', queen.reader_json_v1(v_new_row));
    end if;
    answer := answer || coalesce(queen.queue_groups_own_json_v1(v_old_row)::jsonb, '{}');

    -- 7. Add the warnings.
    weakened := queen.configure_weakened_v1(v_old_row, v_new_row);
    warnings := coalesce(
        warnings,
        to_jsonb(array(select c_title || ': ' || warning from unnest(weakened) as warning))
            || queen.configure_ignored_v1(p_body, answer -> 'options'));
    warnings := warnings
        || to_jsonb(
            array(
                select format(
                    '%s stays %s: the default that create() of a client sends does not change it; '
                    'send it alone',
                    sent.key, answer -> 'options' -> sent.key)
                from jsonb_each(v_sent) as sent
                where not v_options ? sent.key and sent.value <> answer -> 'options' -> sent.key
            ));
    if changed <> '{}' or not p_literal then -- a file that changes nothing gets no warnings
        warnings := warnings || queen.reader_start_warnings_v1(v_old_row, v_new_row, v_sent);
    end if;
    if v_dormant and 'profile' = any (changed) then
        warnings := warnings
            || to_jsonb(
                'the profile has left retentionEnabled off, because '
                    || case
                        when v_new_row.retention_seconds > 0
                            then format(
                                'retentionSeconds would then delete unconsumed messages after %s s',
                                v_new_row.retention_seconds)
                        else 'retentionBytes would then delete unconsumed messages'
                    end);
    end if;
    warnings := warnings
        || queen.configure_rate_warnings_v1(v_old_row, v_new_row)
        || queen.configure_overridden_v1(v_new_row, changed);
end
$$;
