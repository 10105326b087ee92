-- log_transaction_call_v2: log_transaction_wire_v2 as a call that can be repeated. What the contract rolls back
-- for is an answer, not an error: nothing was written, and keys and values do not reach the server's log.
--
-- Parameters: p_request_id  the request; p_retry  an earlier try under this id may have committed, or may still
--             come; the others as log_transaction_wire_v2
-- Returns:    one row: the outcome (JSON), or why it was rolled back: SQLSTATE, text, detail (JSON)
-- Algorithm:  a lock on the request id makes a repeat wait for the try before it, which then is either
--             recorded, and answered from the record, or did nothing. A refused repeat is recorded too: an
--             earlier try that arrives later fails on the primary key. Not so QT003 and QT006, which another try follows.
-- Tables:     request_outcomes (read, insert), those of log_transaction_wire_v2
-- Locks, in order: advisory (request id), those of log_transaction_wire_v2
create or replace function queen.log_transaction_call_v2(
    p_request_id uuid, p_retry boolean,
    p_kv_ops jsonb, p_kv_values text[],
    p_timer_ops text[], p_timer_queues text[], p_timer_keys text[], p_timer_partitions text[],
    p_timer_delays_us bigint[], p_timer_txns bytea[], p_timer_ids uuid[], p_timer_hashes bytea[], p_timer_blobs bytea[],
    p_queues text[], p_partitions text[], p_counts int[], p_hashes bytea[], p_verified bigint[], p_blobs bytea[],
    p_verified_from bigint[], p_verified_ids uuid[],
    p_leases text[], p_ack_pids uuid[], p_ack_groups text[], p_ack_workers text[], p_ack_ends bigint[],
    p_ack_counts int[], p_ack_hashes bytea[], p_ack_statuses text[],
    p_dead_acks int[], p_dead_offsets bigint[], p_dead_ids uuid[], p_dead_txns bytea[], p_dead_payloads bytea[],
    p_dead_errors text[],
    p_verified_at timestamptz[] default null, p_unverified_at timestamptz[] default null,
    p_suspect_segments int[] default null, p_suspect_items int[] default null, p_suspect_counts int[] default null,
    p_suspect_offsets bigint[] default null, p_positions jsonb default null,
    p_lease_pids uuid[] default null, p_restores boolean default false,
    p_limit_queues text[] default null, p_limit_counts int[] default null, p_limit_requests int[] default null,
    p_limit_acked_by int[] default null, p_errors jsonb default null, p_key_digests bytea[] default null, p_key_ids uuid[] default null)
returns table (outcome text, state text, error text, detail text)
language plpgsql
as $$
#variable_conflict use_column
declare
    v_record jsonb;
begin
    perform pg_advisory_xact_lock(hashtextextended('queen.request/' || p_request_id, 42));
    if p_retry then
        select o.outcome into v_record from queen.request_outcomes o where o.request_id = p_request_id;
        if found then
            perform queen.await_standby_v1();
            return query select case when r.state is null then v_record::text end, r.state, r.error, r.detail
                         from jsonb_to_record(v_record) as r (state text, error text, detail text);
            return;
        end if;
    end if;
    begin
        outcome := queen.log_transaction_wire_v2(
            p_request_id, p_kv_ops, p_kv_values, p_timer_ops, p_timer_queues, p_timer_keys,
            p_timer_partitions, p_timer_delays_us, p_timer_txns, p_timer_ids, p_timer_hashes, p_timer_blobs,
            p_queues, p_partitions, p_counts, p_hashes, p_verified, p_blobs, p_verified_from, p_verified_ids,
            p_leases, p_ack_pids, p_ack_groups, p_ack_workers, p_ack_ends, p_ack_counts, p_ack_hashes,
            p_ack_statuses, p_dead_acks, p_dead_offsets, p_dead_ids, p_dead_txns, p_dead_payloads, p_dead_errors,
            p_verified_at, p_unverified_at, p_suspect_segments, p_suspect_items, p_suspect_counts,
            p_suspect_offsets, p_positions, p_lease_pids, p_restores, p_limit_queues, p_limit_counts,
            p_limit_requests, p_limit_acked_by, p_errors, p_key_digests, p_key_ids)::text;
    exception when check_violation or sqlstate 'QT001' or sqlstate 'QT002' or sqlstate 'QT003' or sqlstate 'QT004'
                   or sqlstate 'QT005' or sqlstate 'QT006' or sqlstate 'QT007' or sqlstate 'QT008' then
        get stacked diagnostics state = returned_sqlstate, error = message_text, detail = pg_exception_detail;
        if state = 'QT002' then
            perform queen.log_late_ack_v1(queen.scope_partition_v1(a.id), a.consumer_group,
                                          case when a.worker = '' then p_leases else array[a.worker] end)
            from unnest(p_ack_pids, p_ack_groups, p_ack_workers) as a (id, consumer_group, worker)
            where a.worker <> '' or p_leases <> '{}';
        end if;
        if p_retry and state not in ('QT003', 'QT006') then
            insert into queen.request_outcomes (request_id, outcome)
            values (p_request_id, jsonb_build_object('state', state, 'error', error, 'detail', detail));
        end if;
    end;
    return next;
end
$$;
