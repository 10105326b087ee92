-- group_own_json_v1: the members that reports add to a group with options of its own.
--
-- Returns:    ownOptions, and notSubscribed if it has nothing else in the queue; NULL for any
--             other group
-- Tables:     log_groups (read)
-- Locks:      none
create or replace function queen.group_own_json_v1(p_queue queen.queues, p_group text)
returns json
language plpgsql stable
as $$
declare
    c_overrides constant jsonb := p_queue.group_overrides -> p_group;
begin
    if c_overrides is null then
        return null;
    end if;
    return queen.json_extend_v1(
        json_build_object('ownOptions', queen.group_own_options_v1(c_overrides)),
        case
            when not exists (select from queen.log_group_v1(p_queue.id, p_group))
                then json_build_object('notSubscribed', true)
        end);
end
$$;
