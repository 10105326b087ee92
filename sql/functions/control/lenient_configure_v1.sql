-- lenient_configure_v1: POST /api/v1/configure.
--
-- Parameters, Returns: as configure_v2 with p_checked
-- Algorithm:  configure ignores unknown options, so a program may keep data of its own under the
--             name of an option that a later release has added.
--             An invalid value of such an option is left out with a warning. A lack of access stays
--             an error, and so does an invalid retentionKeepLast beside a change of retention,
--             which could delete what it was meant to spare. Each repeat leaves out one more
--             option.
-- Tables, Locks: those of configure_v2
create or replace function queen.lenient_configure_v1(
    p_queue text,
    p_body jsonb,
    p_admin boolean,
    out answer jsonb,
    out warnings jsonb,
    out changed text[],
    out weakened text[]
)
language plpgsql
as $$
declare
    c_added constant text[] := '{sqs,retentionKeepLast,dedupBy,retentionBytes}';
    c_retention constant text[] :=
        '{retentionEnabled,retentionSeconds,completedRetentionSeconds,maxWaitTimeSeconds,'
        'retentionBytes}';
    v_constraint text;
    v_option text;
    v_rest jsonb;
begin
    select *
    into answer, warnings, changed, weakened
    from queen.configure_v2(p_queue, p_body, p_admin, p_checked => true);
exception when invalid_parameter_value then
    get stacked diagnostics v_constraint = constraint_name;
    v_option := split_part(sqlerrm, ' ', 1);
    v_rest := case
        when jsonb_typeof(p_body -> 'options') = 'object' then p_body #- array['options', v_option]
        else p_body - v_option
    end;
    if v_option <> all (c_added) or v_constraint = 'access' or v_rest = p_body then
        raise;
    end if;
    select *
    into answer, warnings, changed, weakened
    from queen.lenient_configure_v1(p_queue, v_rest, p_admin);
    if v_option = 'retentionKeepLast' and changed && c_retention then
        raise;
    end if;
    warnings := warnings || to_jsonb(format('option %s was ignored: %s', v_option, sqlerrm));
end
$$;
