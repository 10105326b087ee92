-- dlq_count_v1: how many dead letters a filter selects.
--
-- Parameters: as for dlq_matching_v1
-- Algorithm:  whole queues have stored counts, from which the dead letters after p_to are
--             subtracted.
--             With any other filter the matches are counted.
-- Tables:     those of dlq_matching_v1 and queue_dead_v1
-- Locks:      none
create or replace function queen.dlq_count_v1(
    p_queue text,
    p_group text,
    p_partition text,
    p_from timestamptz,
    p_to timestamptz,
    p_reason text,
    p_cause text
)
returns bigint
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_custom_plan
set enable_sort = off set enable_incremental_sort = off
as $$
declare
    v_queues uuid[];
begin
    if concat(p_group, p_partition, p_from, p_reason, p_cause) <> '' then
        return (
            select count(*)
            from queen.dlq_matching_v1(
                p_queue, p_group, p_partition, p_from, p_to, p_reason, null, p_cause)
        );
    end if;
    v_queues := array(select q.id from queen.dlq_queues_v1(p_queue, '') as q);
    return (
        select coalesce(sum(d.letters), 0)
        from unnest(v_queues) as q (id), queen.queue_dead_v1(q.id) as d
    )
        - (
            select count(*)
            from queen.dlq_matching_v1(p_queue, '', '', p_to, null, '') as d
            where d.failed_at > p_to
        );
end
$$;
