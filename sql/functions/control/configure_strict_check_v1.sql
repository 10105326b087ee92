-- configure_strict_check_v1: refuses a call with Prefer: handling=strict that has not applied one
-- of its options.
--
-- Parameters: p_warnings  of configure_v2 or group_configure_v1
-- Raises:     SQLSTATE 22I01
create or replace function queen.configure_strict_check_v1(p_warnings jsonb)
returns void
language plpgsql
as $$
declare
    c_ignored constant text :=
        '^option .* (was ignored|is stored but has no effect)|^[[:alnum:]_]+ stays '
        '|^queue .* is protected and was not changed';
    v_lost text;
begin
    select warning
    into v_lost
    from jsonb_array_elements_text(p_warnings) as warning
    where warning ~ c_ignored
    limit 1;
    if found then
        raise exception using
            errcode = '22I01',
            message = 'Prefer: handling=strict makes this warning an error, and nothing was '
                || 'changed: ' || v_lost;
    end if;
end
$$;
