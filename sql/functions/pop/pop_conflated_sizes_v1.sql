-- pop_conflated_sizes_v1: the limits of claims, once it is known which of them conflate.
--
-- Parameters: by claim, as of log_pop_multi_v1 and log_group_register_v1
create or replace function queen.pop_conflated_sizes_v1(
    p_conflation boolean[], p_budgets int[], p_max_partitions int[], p_widths int[]
)
returns table (budgets int[], max_partitions int[])
language sql stable
as $$
    -- One message a partition: only the number of partitions limits such a claim.
    select array_agg(case when u.conflates then 2147483647 else u.budget end order by u.ord),
           array_agg(
               case when u.conflates then coalesce(u.width, 1) else u.max_partitions end
               order by u.ord)
    from unnest(p_conflation, p_budgets, p_max_partitions, p_widths)
        with ordinality as u (conflates, budget, max_partitions, width, ord)
$$;
