-- ack_refusal_v1: the answer of log_ack_by_hash_v1 if the ack has no cursor, or no lease on it.
--
-- Tables:     those of ack_group_warning_v1
-- Locks:      none
create or replace function queen.ack_refusal_v1(
    p_error text, p_partition_id uuid, p_group text, p_worker text
)
returns jsonb
language plpgsql stable
as $$
begin
    return jsonb_strip_nulls(
        jsonb_build_object(
            'ok', false,
            'error', p_error,
            'warning', queen.ack_group_warning_v1(p_partition_id, p_group, array[p_worker])));
end
$$;
