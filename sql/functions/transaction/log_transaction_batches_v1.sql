-- log_transaction_batches_v1: log_transaction_acks_v2 for the usual step, in which every ack is a
-- whole batch under its own lease.
--
-- Parameters: fields of acks_part, without NULL or empty elements
-- Returns:    {"released":true} for each cursor; or NULL, and then nothing is changed or locked
-- Algorithm:  no ack has passed a message of a batch that is still whole, so log_passed need not be
--             read. The ends come from the ack registry, which knows each batch's queue and finds
--             it only within the scope of its pop. So a queue is looked up only during a deletion,
--             which leaves cursors behind for a while.
-- Tables:     log_deleted_queues (read), and those of log_ack_multi_v2 and log_queue_of_v1
-- Locks:      those of log_ack_multi_v2
create or replace function queen.log_transaction_batches_v1(
    p_pids uuid[], p_groups text[], p_workers text[], p_ends bigint[], p_counts int[]
)
returns jsonb
language plpgsql
as $$
declare
    c_count constant int := cardinality(p_pids);
    v_count int;
begin
    perform
    from queen.log_ack_multi_v2(
        p_pids, p_groups, p_workers, p_ends, p_counts, array_fill(0, array[c_count])) as acked
    where acked.released;
    get diagnostics v_count = row_count;
    if v_count = c_count and exists (select from queen.log_deleted_queues) then
        select count(*) into v_count from unnest(p_pids) as pid, queen.log_queue_of_v1(pid);
    end if;
    if v_count = c_count then
        return to_jsonb(array_fill('{"released": true}'::jsonb, array[c_count]));
    end if;
    raise no_data_found;
exception when no_data_found then
    return null;
end
$$;
