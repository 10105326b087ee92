-- log_transaction_call_v2: log_transaction_call_v3 for hosts up to 1.1.0, which pass each field as
-- a parameter. The signature is that of 1.1.0, so an upgrade keeps the function's grants.
create or replace function queen.log_transaction_call_v2(
    p_request_id uuid,
    p_retry boolean,
    p_kv_ops jsonb,
    p_kv_values text[],
    p_timer_ops text[],
    p_timer_queues text[],
    p_timer_keys text[],
    p_timer_partitions text[],
    p_timer_delays_us bigint[],
    p_timer_txns bytea[],
    p_timer_ids uuid[],
    p_timer_hashes bytea[],
    p_timer_blobs bytea[],
    p_queues text[],
    p_partitions text[],
    p_counts int[],
    p_hashes bytea[],
    p_verified bigint[],
    p_blobs bytea[],
    p_verified_from bigint[],
    p_verified_ids uuid[],
    p_leases text[],
    p_ack_pids uuid[],
    p_ack_groups text[],
    p_ack_workers text[],
    p_ack_ends bigint[],
    p_ack_counts int[],
    p_ack_hashes bytea[],
    p_ack_statuses text[],
    p_dead_acks int[],
    p_dead_offsets bigint[],
    p_dead_ids uuid[],
    p_dead_txns bytea[],
    p_dead_payloads bytea[],
    p_dead_errors text[],
    p_verified_at timestamptz[] default null,
    p_unverified_at timestamptz[] default null,
    p_suspect_segments int[] default null,
    p_suspect_items int[] default null,
    p_suspect_counts int[] default null,
    p_suspect_offsets bigint[] default null,
    p_positions jsonb default null,
    p_lease_pids uuid[] default null,
    p_restores boolean default false,
    p_limit_queues text[] default null,
    p_limit_counts int[] default null,
    p_limit_requests int[] default null,
    p_limit_acked_by int[] default null,
    p_errors jsonb default null,
    p_key_digests bytea[] default null,
    p_key_ids uuid[] default null,
    p_members int[] default null,
    p_timer_flows jsonb default null,
    p_expected bigint[] default null
)
returns table (outcome text, state text, error text, detail text)
language plpgsql
as $$
begin
    return query
    select *
    from queen.log_transaction_call_v3(
        p_request_id, p_retry,
        p_kv => row(p_kv_ops, p_kv_values),
        p_timers => row(
            p_timer_ops, p_timer_queues, p_timer_keys, p_timer_partitions, p_timer_delays_us,
            p_timer_txns, p_timer_ids, p_timer_hashes, p_timer_flows, p_members),
        p_timer_blobs => p_timer_blobs,
        p_pushes => row(
            p_queues, p_partitions, p_counts, p_hashes,
            p_verified_ids, p_verified_from, p_verified, p_verified_at, p_unverified_at,
            p_suspect_segments, p_suspect_items, p_suspect_counts, p_suspect_offsets,
            p_expected, null, p_key_digests, p_key_ids),
        p_push_blobs => p_blobs,
        p_acks => row(
            p_leases, p_ack_pids, p_ack_groups, p_ack_workers, p_ack_ends, p_ack_counts,
            p_ack_hashes, p_ack_statuses, p_errors, p_lease_pids, p_restores),
        p_letters => row(
            p_dead_acks, p_dead_offsets, p_dead_ids, p_dead_txns, p_dead_payloads, p_dead_errors),
        p_positions => p_positions,
        p_limits => row(p_limit_queues, p_limit_counts, p_limit_requests, p_limit_acked_by));
end
$$;
