-- group_option_check_v1: refuses an option that only a queue has.
--
-- Parameters: p_spec  its row of queue_options_v1
-- Raises:     SQLSTATE 22023, with a text that starts with the option's name
create or replace function queen.group_option_check_v1(p_spec record)
returns void
language plpgsql stable
as $$
begin
    if p_spec.per_group then
        return;
    end if;
    raise exception '% is no option of a group; %', p_spec.option,
        case
            when p_spec.option = 'paused' then 'use the routes or commands pause and resume'
            when p_spec.option = 'where'
                then 'send it in a pop or to the subscription route, or list it beside options in '
                     'a queue file'
            else 'set it on the queue. A group has '
                || (
                    select string_agg(spec.option, ', ' order by spec.place)
                    from queen.queue_options_v1() as spec
                    where spec.per_group
                )
        end
        using errcode = '22023';
end
$$;
