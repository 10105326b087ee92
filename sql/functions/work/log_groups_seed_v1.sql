-- log_groups_seed_v1: the keeper's share of log_group_seed_v1: one step for each of a few groups.
--
-- Parameters: p_groups  how many; p_ms  no further step begins after this time
-- Returns:    steps taken
-- Locks:      those of log_group_seed_v1
create or replace function queen.log_groups_seed_v1(p_groups int, p_ms int)
returns bigint
language plpgsql
as $$
declare
    c_until constant timestamptz := clock_timestamp() + p_ms * interval '1 millisecond';
    v_id bigint;
    v_steps bigint := 0;
begin
    for v_id in
        select g.id from queen.log_groups g where g.seed_after is not null
        order by random() limit p_groups for no key update skip locked
    loop
        perform queen.log_group_seed_v1(v_id);
        v_steps := v_steps + 1;
        exit when clock_timestamp() > c_until;
    end loop;
    return v_steps;
end
$$;
