-- group_is_visible_v1: whether the caller may learn of a group, in a queue that it may see. Every
-- answer that lists groups filters by it.
--
-- Parameters: p_group  NULL, which stands for no group, is visible
-- Algorithm:  PostgreSQL inlines it, so a caller that is not confined pays for no call.
create or replace function queen.group_is_visible_v1(p_group text)
returns boolean
language sql stable
as $$
    select case
        when p_group is not null and octet_length(queen.scope_v1()) > 36
            then queen.group_is_granted_v1(p_group)
        else true
    end;
$$;
