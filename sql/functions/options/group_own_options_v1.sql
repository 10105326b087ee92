-- group_own_options_v1: a group's own options as users write them, in the order of the form.
--
-- Parameters: p_overrides  its entry in queues.group_overrides; NULL = none
-- Returns:    an object. No limit is written false, because null means that a group inherits.
create or replace function queen.group_own_options_v1(p_overrides jsonb)
returns json
language plpgsql stable
as $$
begin
    return (
        select coalesce(
            json_object_agg(
                spec.option, coalesce(nullif(p_overrides -> spec.col, 'null'), 'false')
                order by spec.place),
            '{}')
        from queen.queue_options_v1() as spec
        where p_overrides ? spec.col
    );
end
$$;
