-- suspect_judge_v1: decides about a message that has used up its deliveries, or waits for a turn.
--
-- Parameters: p_expiries  its expiries that count for maxDeliveries
--             p_lease     the length of its last lease, from the last renewal on
--             The others are as of suspect_is_reprieved_v1.
-- Returns:    verdict   'bury', 'deliver' or 'wait'; NULL = another claim holds the group, and
--                 nothing has changed
--             reprieve  for the caller to store, unless the verdict is 'bury' or NULL
-- Algorithm:  a message that waits or is buried no longer shows as company, so crashed_at stands in
--             for it. A first reprieve that crashed_at justifies needs no lock and writes nothing,
--             so a fleet's claims do not meet here.
-- Tables:     log_groups (update), those of suspect_is_reprieved_v1 and suspect_turn_v1
-- Locks:      log_groups FOR NO KEY UPDATE SKIP LOCKED: never waits. The caller holds the message.
create or replace function queen.suspect_judge_v1(
    p_queue queen.queues,
    p_group text,
    p_partition_id uuid,
    p_offset bigint,
    p_expiries int,
    p_leased_at timestamptz,
    p_lease interval,
    p_reprieve queen.reprieve,
    p_now timestamptz,
    out verdict text,
    out reprieve queen.reprieve
)
language plpgsql
as $$
declare
    c_count constant int := coalesce(p_reprieve.count, 0) + 1;
    -- Poison holds a turn for a whole lease, and a pop can ask for a longer one than leaseTime.
    c_lease constant interval := greatest(
        p_lease,
        make_interval(secs => (queen.options_in_force_v1(p_queue, p_group)).lease_time));
    c_deadline constant timestamptz := p_now + greatest(interval '5 minutes', 10 * c_lease);
    v_group queen.log_groups;
    v_needs_lock boolean;
begin
    -- 1. Read the group, and lock it if the verdict may write it.
    select * into v_group from queen.log_group_v1(p_queue.id, p_group);
    v_needs_lock := (c_count = 1 and v_group.crashed_at > p_leased_at) is not true;
    if v_needs_lock then
        select *
        into v_group
        from queen.log_groups
        where log_groups.queue_id = p_queue.id and log_groups.consumer_group = p_group
        for no key update skip locked;
        if not found then
            return;
        end if;
    end if;

    -- 2. Bury a message that does not wait yet, or reprieve it.
    reprieve := p_reprieve;
    if p_reprieve.deadline is null then
        if queen.suspect_is_reprieved_v1(
            p_queue, v_group, p_partition_id, p_offset, p_leased_at, p_reprieve, p_now)
        then
            reprieve := row(
                c_count, p_expiries + 1, case when c_count > 1 then c_deadline end, null);
        else
            verdict := 'bury';
        end if;
        if v_needs_lock and (verdict is null or c_count > queen.suspect_reprieves_v1()) then
            update queen.log_groups set crashed_at = p_now where id = v_group.id;
        end if;
    end if;

    -- 3. Look for its turn.
    if reprieve.deadline is not null then
        reprieve := queen.suspect_turn_v1(v_group, p_partition_id, p_offset, reprieve, p_now);
    end if;
    verdict := coalesce(
        verdict, case when reprieve.deadline is null then 'deliver' else 'wait' end);
end
$$;
