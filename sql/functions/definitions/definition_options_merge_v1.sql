-- definition_options_merge_v1: merges a definition's options into its queue, and stores them.
--
-- Parameters: p_last  NULL = the queue has had no definition
--             p_admin  as of configure_v2
-- Returns:    as queues_apply_v1
-- Algorithm:  a worker must start in order to run the jobs that stand in the way of a new limit. So
--             if configure_loss_check_v1 refuses, its definition keeps the last one's limits.
-- Tables:     queue_definitions (update), those of configure_v2
-- Locks:      the caller holds the queue
create or replace function queen.definition_options_merge_v1(
    p_queue queen.queues, p_last jsonb, p_new jsonb, p_admin boolean, p_of_worker boolean
)
returns table (kind text, subject text, old_value text, new_value text)
language plpgsql
as $$
declare
    v_changes jsonb;
    v_result record;
    v_harmless jsonb;
begin
    if p_last is null and queen.queue_is_read_in_order_v1(p_queue) then
        return query
        select 'warning',
               'its options stay as they are, because others read this ordered queue; '
               'rename the task, or configure profile=jobs to end the order',
               null, null;
        return;
    end if;
    -- Only an explicit false turns encryption off.
    if p_queue.encryption_enabled and p_last -> 'encryptionEnabled' = 'true' then
        p_new := '{"encryptionEnabled": true}' || p_new;
    end if;

    return query
    select 'warning',
           format(
               '%1$s stays %2$s, as an operator has set it; to hand it back to the definition, '
               'configure %1$s=%3$s',
               o.option, o.stored, coalesce(o.wanted, 'null')),
           null, null
    from queen.definition_options_v1(p_queue, p_last, p_new) as o
    where o.is_overridden;

    select jsonb_object_agg(o.option, o.wanted)
    into v_changes
    from queen.definition_options_v1(p_queue, p_last, p_new) as o
    where not o.is_overridden;
    if v_changes is not null then
        -- A queue that a push or a pop has created has other defaults, which would look like an
        -- operator's values.
        begin
            v_result := queen.configure_v2(
                p_queue.name,
                jsonb_build_object(
                    'mode', case when p_queue.unconfigured then 'replace' end,
                    'options', v_changes),
                p_admin,
                p_literal => true);
        exception when sqlstate '22L01' then
            if not p_of_worker then
                raise;
            end if;
            return query select 'warning', 'its limits stay as they are: ' || sqlerrm, null, null;
            select (p_new - queen.options_deleting_v1())
                || coalesce(jsonb_object_agg(last.key, last.value), '{}')
            into v_harmless
            from jsonb_each(p_last) as last
            where last.key = any (queen.options_deleting_v1());
            if v_harmless <> p_new then
                return query
                select *
                from queen.definition_options_merge_v1(
                    p_queue, p_last, v_harmless, p_admin, p_of_worker) as rest
                where rest.kind <> 'warning';
            end if;
            return;
        end;
        return query select 'warning', jsonb_array_elements_text(v_result.warnings), null, null;
        if p_queue.protected and v_result.warnings <> '[]' then
            return;
        end if;
        return query
        select 'option', o.option, (to_jsonb(p_queue) -> o.col)::text, (to_jsonb(q) -> o.col)::text
        from queen.queue_options_v1() as o, queen.queues q
        where q.id = p_queue.id and o.option = any (v_result.changed)
        order by o.place;
        return query
        select 'audit', array_to_string(v_result.changed, ','),
               array_to_string(v_result.weakened, '; '),
               null
        where v_result.changed <> '{}';
    end if;
    update queen.queue_definitions d
    set options = p_new
    where d.queue_id = p_queue.id and d.options is distinct from p_new;
end
$$;
