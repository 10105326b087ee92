-- group_is_absent_v1: whether a group is one of absent_groups_v1.
--
-- Tables:     those of absent_groups_v1 (read)
-- Locks:      none
create or replace function queen.group_is_absent_v1(p_queue_id uuid, p_group text)
returns boolean
language plpgsql stable
as $$
begin
    return exists (
        select
        from queen.absent_groups_v1(p_queue_id) as absent
        where absent.consumer_group = p_group
    );
end
$$;
