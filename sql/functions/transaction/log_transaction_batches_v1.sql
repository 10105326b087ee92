-- log_transaction_batches_v1: log_transaction_acks_v2 for the usual step, in which every ack is a
-- whole batch under its own lease.
--
-- Parameters: fields of acks_part, without NULL or empty elements
-- Returns:    the same; or NULL, and then nothing is changed or locked
-- Algorithm:  no ack has passed a message of a batch that is still whole, so log_passed need not be
--             read.
-- Tables:     those of log_ack_multi_v2 and log_queue_of_v1
-- Locks:      those of log_ack_multi_v2
create or replace function queen.log_transaction_batches_v1(
    p_pids uuid[], p_groups text[], p_workers text[], p_ends bigint[], p_counts int[]
)
returns jsonb
language plpgsql
as $$
declare
    v_result jsonb;
begin
    select jsonb_agg(
        jsonb_build_object('queue', q.name, 'released', true, 'dlq', '[]'::jsonb)
        order by a.ordinal)
    into v_result
    from queen.log_ack_multi_v2(
        p_pids, p_groups, p_workers, p_ends, p_counts,
        array_fill(0, array[cardinality(p_pids)])) as a
    cross join lateral queen.log_queue_of_v1(p_pids[a.ordinal]) as q
    where a.released and queen.scope_has_v1(q.name);
    if jsonb_array_length(v_result) = cardinality(p_pids) then
        return v_result;
    end if;
    raise no_data_found;
exception when no_data_found then
    return null;
end
$$;
