-- group_refund_v1: takes messages that were leased but not delivered off a group's latest charge.
--
-- Algorithm:  the charge stays if another claim has the group's turn.
-- Tables:     group_usage (update)
-- Locks:      those of group_usage_lock_v1: never waits.
create or replace function queen.group_refund_v1(p_queue_id uuid, p_group text, p_messages int)
returns void
language plpgsql
as $$
declare
    v_usage queen.group_usage;
    v_latest int;
begin
    if not queen.group_usage_lock_v1(p_queue_id, p_group) then
        return;
    end if;
    v_usage := queen.group_usage_v1(p_queue_id, p_group);
    v_latest := cardinality(v_usage.spent);
    if v_latest > 0 then
        v_usage.spent[v_latest] := greatest(v_usage.spent[v_latest] - p_messages, 0);
        perform queen.group_usage_put_v1(v_usage);
    end if;
end
$$;
