-- queue_file_options_v1: checks the options that a queue file lists for a queue or a group.
--
-- Parameters: p_options  a JSON object
--             p_group    NULL = they are the queue's
-- Returns:    those that are not null, as they would be stored
-- Raises:     SQLSTATE 22023, or 22R05 for a condition without a source, with a text that starts
--             with the place in the file. What configure would ignore or adjust is a fault here,
--             because a misspelled option would reset the one that was meant. Only enforce
--             passes, for configure to warn about, because the exports of 1.x have it.
-- Tables:     none
-- Locks:      none
create or replace function queen.queue_file_options_v1(
    p_queue text, p_options text, p_group text default null
)
returns jsonb
language plpgsql stable
as $$
declare
    v_sent record;
    v_spec record;
    v_checked jsonb := '{}';
    v_option text;
begin
    for v_sent in select e.key, e.value::jsonb from json_each(p_options::json) as e loop
        select *
        into v_spec
        from queen.queue_options_v1() as o
        where o.option = v_sent.key;
        if v_sent.key = 'enforce' and p_group is null then
            v_checked := v_checked || '{"enforce": true}';
            continue;
        elsif not found then
            raise data_exception
                using message = format('"%s" is unknown', left(v_sent.key, 64))
                    || coalesce(
                        queen.configure_suggest_v1(v_sent.key),
                        '; queenctl configure QUEUE lists the options');
        elsif v_checked ? v_sent.key then
            raise data_exception using message = format('%s is given twice', v_sent.key);
        elsif v_sent.key = 'paused' then
            raise data_exception
                using message = 'paused does not belong in a file; use queenctl pause and resume';
        end if;
        perform queen.group_option_check_v1(v_spec) where p_group is not null;
        v_spec.tolerated := null;
        v_checked := v_checked
            || jsonb_build_object(
                v_sent.key, case
                    when v_sent.value <> 'null' then queen.configure_value_v1(v_spec, v_sent.value)
                end);
    end loop;
    v_checked := jsonb_strip_nulls(v_checked);
    foreach v_option in array '{where,partitionBy,start}'::text[] loop
        if v_checked ? v_option and not v_checked ? 'from' then
            raise exception '% needs from, which names the queues that this one reads', v_option
                using errcode = case v_option when 'where' then '22R05' else '22023' end;
        end if;
    end loop;
    return v_checked;
exception when data_exception then
    raise exception '%: options: %', queen.queue_file_place_v1(p_queue, p_group), sqlerrm
        using errcode = case sqlstate when '22R05' then sqlstate else '22023' end;
end
$$;
