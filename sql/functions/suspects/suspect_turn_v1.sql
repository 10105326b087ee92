-- suspect_turn_v1: gives a waiting message its turn, or the time of its next look.
--
-- Parameters: as of suspect_is_reprieved_v1
-- Returns:    p_reprieve, without its times if the message may be delivered
-- Algorithm:  a look may read the group's whole work list, so looks are spaced and take a tenth
--             of the time at most. A message that comes too soon after another goes to the end of
--             the line without one.
-- Tables:     log_groups (update), those of suspect_has_company_v1
-- Locks:      the caller holds the row of p_group
create or replace function queen.suspect_turn_v1(
    p_group queen.log_groups,
    p_partition_id uuid,
    p_offset bigint,
    p_reprieve queen.reprieve,
    p_now timestamptz
)
returns queen.reprieve
language plpgsql
as $$
declare
    c_spacing constant interval := '250 ms';
    c_served constant queen.reprieve := row(p_reprieve.count, p_reprieve.expiries, null, null);
    c_began constant timestamptz := clock_timestamp();
    v_looks boolean;
    v_goes boolean := false;
begin
    if p_now >= p_reprieve.deadline then
        return c_served;
    end if;

    -- 1. Forget the times from before the clock was set back.
    if p_group.turn_sought_at > c_began then
        p_group.turn_sought_at := null;
        p_group.turn_line_ends_at := null;
    end if;

    -- 2. Look, unless the last look is too recent. Half the spacing will do, as it can be late.
    v_looks := (
        p_now < p_group.turn_sought_at + greatest(c_spacing / 2, 10 * p_group.turn_look_took)
    ) is not true;
    if v_looks then
        v_goes := not queen.suspect_has_company_v1(
            p_group, p_partition_id, p_offset, p_now, p_suspects_only => true);
        p_group.turn_sought_at := p_now;
        p_group.turn_look_took := clock_timestamp() - c_began;
    end if;

    -- 3. Put a message that may not go at the end of the line.
    if not v_goes then
        p_reprieve.waits_until := least(
            greatest(p_group.turn_line_ends_at, p_now) + c_spacing, p_reprieve.deadline);
        p_group.turn_line_ends_at := greatest(p_group.turn_line_ends_at, p_reprieve.waits_until);
    end if;
    update queen.log_groups
    set turn_sought_at = p_group.turn_sought_at,
        turn_look_took = p_group.turn_look_took,
        turn_line_ends_at = p_group.turn_line_ends_at
    where id = p_group.id;
    return case when v_goes then c_served else p_reprieve end;
end
$$;
