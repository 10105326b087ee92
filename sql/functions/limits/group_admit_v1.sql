-- group_admit_v1: takes the turn of a limited group, and counts its room exactly. group_charge_v1
-- records what is then served.
--
-- Returns:    usage  of group_usage_take_v1
--             places, messages  what is left; NULL = no limit. Both are 0 if either is, or if it is
--                 another call's turn.
-- Tables, Locks: those of group_usage_take_v1: never waits
create or replace function queen.group_admit_v1(
    p_queue queen.queues,
    p_group text,
    out usage queen.group_usage,
    out places int,
    out messages int
)
language plpgsql
as $$
declare
    v_now timestamptz;
begin
    usage := queen.group_usage_take_v1(p_queue, p_group);
    v_now := clock_timestamp();
    select r.places, r.messages
    into places, messages
    from queen.claim_room_v1(p_queue, p_group, v_now, usage, cardinality(usage.leased), null) as r
    where r.reason is null and usage.queue_id is not null;
    if not found then
        places := 0;
        messages := 0;
    end if;
end
$$;
