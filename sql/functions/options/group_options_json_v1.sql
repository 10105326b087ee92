-- group_options_json_v1: the value in force of each option that a group may set.
--
-- Returns:    an object in the form of group_own_options_v1
create or replace function queen.group_options_json_v1(p_queue queen.queues, p_group text)
returns json
language plpgsql stable
as $$
declare
    c_in_force constant jsonb := to_jsonb(queen.queue_for_group_v1(p_queue, p_group));
begin
    return queen.group_own_options_v1((
        select jsonb_object_agg(
            spec.col,
            coalesce(nullif(c_in_force -> spec.col, 'null'), queen.option_unset_v1(spec)))
        from queen.queue_options_v1() as spec
        where spec.per_group
    ));
end
$$;
