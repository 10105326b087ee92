-- group_is_granted_v1: group_is_visible_v1 for a confined caller.
--
-- Algorithm:  a reading queue's place has that queue's name, and so follows the queues claim. A
--             long name is cut there, so the claim's names are compared in that form too.
-- Tables:     none
-- Locks:      none
create or replace function queen.group_is_granted_v1(p_group text)
returns boolean
language plpgsql stable
as $$
begin
    if not queen.group_is_reader_v1(p_group) or queen.group_is_filter_place_v1(p_group) then
        return queen.grant_covers_v1(
            nullif(split_part(queen.scope_v1(), e'\n', 2), '')::jsonb,
            queen.filter_group_v1(p_group));
    end if;
    return queen.scope_claims_v1(substr(p_group, length(queen.reader_group_v1('')) + 1))
        or exists (
            select
            from jsonb_array_elements_text(queen.scope_queues_v1()) as entry (name)
            where queen.reader_group_v1(entry.name) = p_group
        );
end
$$;
