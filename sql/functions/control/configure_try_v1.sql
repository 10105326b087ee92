-- configure_try_v1: the dry run of a change of a queue's options, or of a group's.
--
-- Parameters: p_group  NULL = the options are the queue's
--             the others as of guarded_configure_v1
-- Returns:    answer and warnings of the real call. The answer also has `requested`, the numbers
--             and rates as they were understood, and `deletes` if messages would go.
-- Raises:     the errors of the real call
-- Algorithm:  it makes the change and rolls it back.
-- Tables, Locks: those of the real call, and of configure_deletes_v1
create or replace function queen.configure_try_v1(
    p_queue text,
    p_group text,
    p_body jsonb,
    p_admin boolean,
    p_strict boolean,
    out answer jsonb,
    out warnings jsonb
)
language plpgsql
as $$
declare
    c_sent constant jsonb := case
        when jsonb_typeof(p_body -> 'options') = 'object' then p_body -> 'options'
        else p_body
    end;
    v_old queen.queues;
    v_new queen.queues;
    v_result record;
    v_deletes jsonb;
begin
    -- 1. Make the change, and roll it back.
    select * into v_old from queen.queues where queues.name = p_queue;
    begin
        if p_group is null then
            v_result := queen.guarded_configure_v1(p_queue, p_body, p_admin, p_strict);
        else
            v_result := queen.group_configure_v1(p_queue, p_group, p_body, p_admin, p_strict);
        end if;
        select * into v_new from queen.queues where queues.name = p_queue;
        raise sqlstate 'QS004';
    exception when sqlstate 'QS004' then
        warnings := v_result.warnings;
    end;

    -- 2. Say how the numbers were read.
    select v_result.answer || jsonb_build_object(
        'configured', false,
        'dryRun', true,
        'requested', coalesce(
            jsonb_object_agg(
                spec.option, case
                    when spec.type = 'rate' and jsonb_typeof(sent.value) = 'object'
                        then queen.configure_rate_v1(spec.option, sent.value, spec.fields)
                    when jsonb_typeof(sent.value) = 'string'
                        then to_jsonb(
                            trunc(queen.configure_number_v1(sent.value #>> '{}', spec.unit)))
                    else sent.value
                end),
            '{}'))
    into answer
    from jsonb_each(c_sent) as sent
    join queen.queue_options_v1() as spec on spec.option = sent.key
    where spec.type in ('integer', 'rate');

    -- 3. Count what would go.
    if p_group is null and v_result.changed <> '{}' then
        select jsonb_agg(entry) into v_deletes from queen.configure_deletes_v1(v_old, v_new) entry;
        answer := answer || jsonb_strip_nulls(jsonb_build_object('deletes', v_deletes));
    end if;
end
$$;
