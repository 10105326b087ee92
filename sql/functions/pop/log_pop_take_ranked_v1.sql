-- log_pop_take_ranked_v1: log_pop_take_v1 for a discovery pop whose queues have priorities.
--
-- Returns:    the locked partitions, highest priority first.
-- Tables:     queues (read), those of log_pop_take_v1
-- Locks:      log_consumers FOR UPDATE SKIP LOCKED: never waits
create or replace function queen.log_pop_take_ranked_v1(
    p_queue_ids uuid[], p_group text, p_budget int, p_max_partitions int
)
returns uuid[]
language plpgsql
as $$
declare
    c_wanted constant int := least(p_max_partitions, p_budget);
    v_tier uuid[];
    v_taken uuid[] := '{}';
begin
    for v_tier in
        select array_agg(r.id)
        from (
            select q.id, q.priority
            from queen.queues q
            where q.id = any (p_queue_ids)
        ) as r
        group by r.priority
        order by r.priority desc
    loop
        v_taken := v_taken
            || array(
                select t.partition_id
                from queen.log_pop_take_v1(
                    array(select 1 from unnest(v_tier)), v_tier, array[null::text], array[p_group],
                    array[1], array[p_budget], array[c_wanted - cardinality(v_taken)]) as t
            );
        exit when cardinality(v_taken) >= c_wanted;
    end loop;
    return v_taken;
end
$$;
