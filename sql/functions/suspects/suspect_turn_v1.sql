-- suspect_turn_v1: gives a waiting message its turn, or the time of its next look.
--
-- Parameters: as of suspect_is_reprieved_v1
-- Returns:    p_reprieve, without its times if the message may be delivered
-- Algorithm:  a look may read the group's whole work list, so they are spaced. A message that comes
--             too soon after another goes to the end of the line without one.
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
    -- Half the spacing, because a look can be late. A later time is from a step of the clock.
    c_looks constant boolean :=
        (p_group.turn_sought_at between p_now - c_spacing / 2 and p_now + c_spacing) is not true;
    v_goes boolean := false;
begin
    if p_now >= p_reprieve.deadline then
        return c_served;
    end if;
    if c_looks then
        v_goes := not queen.suspect_has_company_v1(
            p_group, p_partition_id, p_offset, p_now, p_suspects_only => true);
    end if;
    p_reprieve.waits_until := least(
        greatest(p_group.turn_line_ends_at, p_now) + c_spacing, p_reprieve.deadline);
    update queen.log_groups
    set turn_sought_at = case when c_looks then p_now else turn_sought_at end,
        turn_line_ends_at = case
            when v_goes then turn_line_ends_at
            else greatest(turn_line_ends_at, p_reprieve.waits_until)
        end
    where id = p_group.id;
    return case when v_goes then c_served else p_reprieve end;
end
$$;
