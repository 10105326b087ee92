-- trace_add_v1: stores a trace. The message need not exist.
--
-- Parameters: p_id  minted by the caller: a repeat stores nothing more
--             p_partition_id, p_txn  the message's address
--             p_group, p_event, p_data (JSON text), p_worker (NULL = none)
--             p_names  repeats count once
-- Returns:    nothing
-- Raises:     22023 if the partition was erased
-- Tables:     message_traces, message_trace_names (insert), dropped_partitions (read)
-- Locks:      the log_catalog row KEY SHARE, so that an erase either finds the trace or is seen
create or replace function queen.trace_add_v1(p_id uuid, p_partition_id uuid, p_txn bytea, p_group text,
                                              p_event text, p_data text, p_worker text, p_names text[])
returns void
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    c_stored_id constant uuid := queen.job_partition_v1(p_partition_id);
begin
    perform from queen.log_catalog where log_catalog.id = c_stored_id for key share;
    if not found and exists (select from queen.dropped_partitions as dropped where dropped.id = c_stored_id and dropped.erased) then
        raise exception 'partitionId names a partition that was erased' using errcode = '22023';
    end if;
    perform queen.await_standby_v1();
    with trace as (
        insert into queen.message_traces (id, partition_id, transaction_id, consumer_group, event_type, data,
                                          worker_id, created_at, tenant)
        values (p_id, p_partition_id, p_txn, p_group, p_event, p_data, p_worker, clock_timestamp(),
                queen.scope_tenant_v1()::uuid)
        on conflict do nothing
        returning id, created_at
    )
    insert into queen.message_trace_names (trace_name, created_at, trace_id)
    select distinct u.name, t.created_at, t.id from trace t, unnest(p_names) as u (name);
end
$$;
