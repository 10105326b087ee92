-- retry_tallies_void_v1: makes reports ignore a group's tallies until the next roll-up.
--
-- Algorithm:  it inserts a row rather than deleting the tallies, which also voids one that is being
--             counted meanwhile.
-- Tables:     retry_changes (insert)
-- Locks:      none
create or replace function queen.retry_tallies_void_v1(p_group_id bigint)
returns void
language plpgsql
as $$
begin
    insert into queen.retry_changes values (p_group_id);
end
$$;
