-- log_pop_batch_v1: log_pop_serve_v1 under the name that hosts up to 1.0.0 call during a rolling
-- upgrade.
--
-- Parameters, result, tables and locks: as log_pop_serve_v1
create or replace function queen.log_pop_batch_v1(
    p_claims int[],
    p_partition_ids uuid[],
    p_groups text[],
    p_budgets int[],
    p_lease_seconds int[],
    p_workers text[],
    p_auto_ack boolean[],
    p_queues text[],
    p_most_bytes int default null,
    p_chosen text[] default null
)
returns setof queen.served_segment
language plpgsql
as $$
begin
    return query
    select *
    from queen.log_pop_serve_v1(
        p_claims, p_partition_ids, p_groups, p_budgets, p_lease_seconds, p_workers, p_auto_ack,
        p_queues, p_most_bytes, p_chosen => p_chosen);
end
$$;
