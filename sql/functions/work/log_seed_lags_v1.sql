-- log_seed_lags_v1: whether the queue's list may have committed rows that a seeding has not read (log_group_seed_v1).
--
-- Tables:     those of log_work_holders_v1
-- Locks:      none
create or replace function queen.log_seed_lags_v1(p_walk queen.log_walks)
returns boolean
language plpgsql
as $$
begin
    return p_walk.below > 0 or p_walk.awaited is null
           or (p_walk.awaited <> '{}'
               and not p_walk.awaited <@ array(select h.transaction from queen.log_work_holders_v1() as h));
end
$$;
