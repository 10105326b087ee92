-- filter_group_v1: the filtered group whose place has this name. Any other name stays as it is.
create or replace function queen.filter_group_v1(p_group text)
returns text
language sql immutable
as $$
    select case
        when queen.group_is_filter_place_v1(p_group)
            then substr(p_group, length(queen.filter_place_prefix_v1()) + 1)
        else p_group
    end;
$$;
