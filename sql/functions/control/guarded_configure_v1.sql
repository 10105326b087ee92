-- guarded_configure_v1: POST /api/v1/configure, undone if it has ignored what it must not.
--
-- Parameters: p_queue, p_body, p_admin  as of configure_v2
--             p_strays  a JSON array of {name, where}: conditions that the request has in another
--                 place or under another name than the option where. `where` is the text as it
--                 would be stored, or null if the condition is invalid.
--             p_strict  the request has Prefer: handling=strict
-- Returns:    as configure_v2, with the additions of configure_catching_up_v1
-- Raises:     SQLSTATE 22R05 if the queue is a reader, and does not have a stray as its condition
--             or as that of a source. With p_strict, 22I01 if an option was ignored.
-- Algorithm:  only the result shows whether the queue is a reader, and what was ignored.
-- Tables, Locks: those of the two functions
create or replace function queen.guarded_configure_v1(
    p_queue text,
    p_body jsonb,
    p_admin boolean,
    p_strays jsonb,
    p_strict boolean,
    out answer jsonb,
    out warnings jsonb,
    out changed text[],
    out weakened text[]
)
language plpgsql
as $$
declare
    -- The warnings of configure_v2 and lenient_configure_v1 about an option that was not applied.
    c_ignored constant text :=
        '^option .* (was ignored|is stored but has no effect)|^[[:alnum:]_]+ stays '
        '|^queue .* is protected and was not changed';
    v_lost text;
begin
    select *
    into answer, warnings, changed, weakened
    from queen.lenient_configure_v1(p_queue, p_body, p_admin);

    select stray ->> 'name'
    into v_lost
    from jsonb_array_elements(p_strays) as stray
    where answer -> 'options' -> 'from' <> 'null'
        and not coalesce(answer -> 'options' ->> 'where' = stray ->> 'where', false)
        and not answer -> 'options' -> 'from' @> jsonb_build_array(stray - 'name')
    limit 1;
    if found then
        raise exception using
            errcode = '22R05',
            message = format('%s would be ignored, so nothing was changed; ', v_lost)
                || 'send a reader''s condition as where, among its options';
    end if;

    select warning
    into v_lost
    from jsonb_array_elements_text(warnings) as warning
    where p_strict and warning ~ c_ignored
    limit 1;
    if found then
        raise exception using
            errcode = '22I01',
            message = 'Prefer: handling=strict makes this warning an error, and nothing was '
                || 'changed: ' || v_lost;
    end if;
    answer := queen.configure_catching_up_v1(answer);
end
$$;
