-- pop_hold_again_v1: applies minPopWaitTime to what was pushed between log_pop_hold_v1 and the
-- search.
--
-- Parameters: by claim, as of log_pop_multi_v1 and pop_queues_v1; p_holds  of log_pop_hold_v1
--             p_claims, p_taken  an element for each partition that the search has taken
-- Returns:    the new holds, and the elements of the claims that are not held
-- Tables:     those of log_pop_hold_v1
create or replace function queen.pop_hold_again_v1(
    p_ids uuid[],
    p_partitions text[],
    p_groups text[],
    p_budgets int[],
    p_waits int[],
    p_conflation boolean[],
    p_hold_ms int[],
    inout p_holds int[],
    inout p_claims int[],
    inout p_taken uuid[]
)
language plpgsql
as $$
begin
    select array_agg(coalesce(u.hold, u.later) order by u.ord)
    into p_holds
    from unnest(
        p_holds,
        queen.log_pop_hold_v1(
            p_ids, p_partitions, p_groups, p_budgets, p_waits,
            array(
                select case when c.conflates or c.ord <> all (p_claims) then 0 else c.hold_ms end
                from unnest(p_conflation, p_hold_ms) with ordinality as c (conflates, hold_ms, ord)
                order by c.ord
            ))) with ordinality as u (hold, later, ord);
    select array_agg(u.claim order by u.ord), array_agg(u.partition_id order by u.ord)
    into p_claims, p_taken
    from unnest(p_claims, p_taken) with ordinality as u (claim, partition_id, ord)
    where p_holds[u.claim] is null;
end
$$;
