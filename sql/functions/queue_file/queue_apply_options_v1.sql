-- queue_apply_options_v1: gives a queue these options, and the defaults for all others. A pause
-- stays, and so does encryption.
--
-- Parameters: p_options   from queue_file_options_v1
--             p_is_new    the caller has just created it
--             p_override  an admin has asked to change protected queues
--             p_admin     as of configure_v2
-- Returns:    as queues_apply_v1. A new queue has rows only for its own options.
-- Raises:     SQLSTATE 42710 if the queue is protected
-- Tables:     those of configure_v2
-- Locks:      the caller holds the queue
create or replace function queen.queue_apply_options_v1(
    p_queue text, p_options jsonb, p_is_new boolean, p_override boolean, p_admin boolean
)
returns table (kind text, subject text, old_value text, new_value text)
language plpgsql
as $$
declare
    v_old queen.queues;
    v_new queen.queues;
    v_result record;
    v_resets jsonb;
begin
    select * into v_old from queen.queues q where q.name = p_queue;
    if not p_is_new
        and v_old.made_by_schedule is null
        and v_old.unconfigured is null
        and queen.queue_own_options_v1(v_old)::jsonb = p_options
    then
        return;
    end if;
    -- What mode "replace" would keep, which includes the spread of a job queue of 0.4.0.
    select jsonb_object_agg(
        o.option,
        case when o.option = 'profile' then nullif(queen.host_default_v1('profile'), 'none') end)
    into v_resets
    from queen.queue_options_v1() as o
    where o.is_kept and o.option not in ('paused', 'encryptionEnabled') or o.option = 'spread';
    select *
    into v_result
    from queen.configure_v2(
        p_queue,
        jsonb_build_object('mode', 'replace', 'override', true, 'options', v_resets || p_options),
        p_admin or v_old.protected is true, -- without p_override, a change is refused below
        p_literal => true,
        p_checked => true,
        p_created => p_is_new);
    if v_old.protected and not p_override and v_result.changed <> '{}' then
        raise exception 'queue "%" is protected, and the file differs in %; '
            'an admin can apply it with override',
            left(queen.name_plain_v1(p_queue), 64), array_to_string(v_result.changed, ', ')
            using errcode = '42710';
    end if;

    select * into v_new from queen.queues q where q.name = p_queue;
    if p_is_new then
        return query values ('queue', '', null, null);
        return query
        select 'option', e.key, null, e.value::text
        from json_each(queen.queue_own_options_v1(v_new)) as e;
    else
        return query
        select 'option', o.option, (to_jsonb(v_old) -> o.col)::text,
               (to_jsonb(v_new) -> o.col)::text
        from queen.queue_options_v1() as o
        where o.option = any (v_result.changed)
        order by o.place;
    end if;
    return query
    select 'audit', array_to_string(v_result.changed, ','),
           array_to_string(v_result.weakened, '; '),
           null
    where v_result.changed <> '{}';
    -- Those about weakening come first, and name the queue already.
    return query
    select 'warning', coalesce(v_result.weakened[w.n], w.warning), null, null
    from jsonb_array_elements_text(v_result.warnings) with ordinality as w (warning, n)
    where not p_is_new or w.n > cardinality(v_result.weakened);
    return query
    select 'warning', w, null, null
    from queen.queue_file_omissions_v1(v_old, v_new, p_options) as w
    where not p_is_new;
end
$$;
