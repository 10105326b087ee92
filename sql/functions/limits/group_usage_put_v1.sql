-- group_usage_put_v1: stores a row of group_usage_v1 that the caller has changed.
--
-- Tables:     group_usage (insert, update)
-- Locks:      the caller holds those of group_usage_lock_v1
create or replace function queen.group_usage_put_v1(p_usage queen.group_usage)
returns void
language plpgsql
as $$
begin
    p_usage.generation := p_usage.generation + 1;
    if p_usage.generation = 1 then
        insert into queen.group_usage values (p_usage.*);
    else
        update queen.group_usage u
        set generation = p_usage.generation,
            leased = p_usage.leased,
            counted_at = p_usage.counted_at,
            spent_at = p_usage.spent_at,
            spent = p_usage.spent,
            hand = p_usage.hand,
            round_end = p_usage.round_end
        where u.queue_id = p_usage.queue_id
          and u.consumer_group = p_usage.consumer_group
          and u.generation = p_usage.generation - 1;
    end if;
end
$$;
