-- configure_expect_check_v1: refuses a change of options that would undo someone else's.
--
-- Parameters: p_expect   the request's `expect`: options with the values that its caller has seen
--             p_stored   the options before the call, by name; NULL = the queue did not exist
--             p_changed  the names of the options that the call changes
-- Raises:     SQLSTATE 42710 for a conflict, and 22023 for a bad p_expect
-- Algorithm:  a call that changes nothing passes, so it can be repeated after a lost answer.
create or replace function queen.configure_expect_check_v1(
    p_expect jsonb, p_stored jsonb, p_changed text[]
)
returns void
language plpgsql stable
as $$
declare
    v_expected record;
begin
    if jsonb_typeof(p_expect) <> 'object' then
        raise exception 'expect must be an object such as {"leaseTime":300}, found %',
            left(p_expect::text, 64)
            using errcode = '22023';
    elsif p_stored is null then
        raise exception 'the queue does not exist, so nothing was changed' using errcode = '42710';
    end if;
    for v_expected in
        select sent.key, sent.value, coalesce(p_stored -> sent.key, 'null') as stored,
               spec.option is null as is_unknown
        from jsonb_each(p_expect) as sent
        left join queen.queue_options_v1() as spec on spec.option = sent.key
        order by is_unknown desc, spec.place
    loop
        if v_expected.is_unknown then
            raise exception 'expect has the unknown option "%"', left(v_expected.key, 64)
                using errcode = '22023';
        elsif v_expected.value <> v_expected.stored and p_changed <> '{}' then
            raise exception '% has changed meanwhile, and is now %; nothing was changed',
                v_expected.key, left(v_expected.stored::text, 100)
                using errcode = '42710';
        end if;
    end loop;
end
$$;
