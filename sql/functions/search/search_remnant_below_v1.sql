-- search_remnant_below_v1: the next lower offset that has a dead letter, or a row of one of some
-- groups.
--
-- Returns:    NULL if there is none
-- Tables:     log_dlq, log_jobs (read)
-- Locks:      none
create or replace function queen.search_remnant_below_v1(
    p_partition_id uuid, p_below bigint, p_group_ids bigint[]
)
returns bigint
language plpgsql stable
as $$
begin
    return greatest(
        (
            select d."offset"
            from queen.log_dlq d
            where d.partition_id = p_partition_id and d."offset" < p_below
            order by d."offset" desc
            limit 1
        ),
        (
            select max(j."offset")
            from unnest(p_group_ids) as g (id)
            cross join lateral (
                select x."offset"
                from queen.log_jobs x
                where x.group_id = g.id and x.partition_id = p_partition_id and x."offset" < p_below
                order by x."offset" desc
                limit 1
            ) as j
        ));
end
$$;
