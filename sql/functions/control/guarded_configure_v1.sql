-- guarded_configure_v1: POST /api/v1/configure, undone if it has ignored what it must not.
--
-- Parameters: p_queue, p_body, p_admin  as of configure_v2
--             p_strict  the request has Prefer: handling=strict
-- Returns:    as configure_v2, with the additions of configure_catching_up_v1
-- Raises:     SQLSTATE 22R05 for where without from, and 22023 for partitionBy or start without it.
--             With p_strict, 22I01 if any option was ignored. Those of queue_names_check_v1.
-- Algorithm:  only the result shows whether the queue is a reader, and what was ignored.
-- Tables, Locks: those of the two functions
create or replace function queen.guarded_configure_v1(
    p_queue text,
    p_body jsonb,
    p_admin boolean,
    p_strict boolean,
    out answer jsonb,
    out warnings jsonb,
    out changed text[],
    out weakened text[]
)
language plpgsql
as $$
declare
    c_needs_from constant text := '^option ([A-Za-z]+) was ignored, because it needs from';
    v_lost text;
begin
    perform queen.queue_names_check_v1(array[p_queue]);
    select *
    into answer, warnings, changed, weakened
    from queen.configure_v2(p_queue, p_body, p_admin, p_checked => true);

    select substring(warning from c_needs_from)
    into v_lost
    from jsonb_array_elements_text(warnings) as warning
    where warning ~ c_needs_from
    limit 1;
    if found then
        raise exception '% needs from, which names the queues that this one reads', v_lost
            using errcode = case v_lost when 'where' then '22R05' else '22023' end;
    end if;

    perform queen.configure_strict_check_v1(warnings) where p_strict;
    answer := queen.configure_catching_up_v1(answer);
end
$$;
