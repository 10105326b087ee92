-- ack_retry_v1: log_ack_by_hash_v1 for an ack that is about a retry, and not the cursor's batch.
--
-- Parameters: p_cursor  locked; the others as of log_ack_by_hash_v1
-- Returns:    its answer; NULL = the ack is about no retry
-- Algorithm:  an item whose offset fits another message goes by its key, which no row has.
-- Tables, Locks: those of job_retry_acked_v1, ack_fit_v1 and job_ack_by_hash_v1
create or replace function queen.ack_retry_v1(
    p_cursor queen.log_consumers,
    p_worker text,
    p_hashes bytea[],
    p_statuses text[],
    p_restores boolean,
    p_errors jsonb
)
returns jsonb
language plpgsql
as $$
declare
    c_offset constant bigint := queen.job_retry_acked_v1(p_cursor, p_worker, p_hashes);
    v_others bigint[] := queen.ack_given_v1(p_errors);
    v_fit record;
    v_names bytea[];
    v_notes jsonb := '{}';
begin
    if c_offset is null then
        return null;
    end if;
    if v_others is not null then
        v_others := array_replace(
            v_others, (queen.message_shown_v1(p_cursor.partition_id, c_offset))."offset", null);
    end if;
    if c_offset <> -1 and array_remove(v_others, null) <> '{}' then
        v_fit := queen.ack_fit_v1(
            p_cursor.partition_id, p_hashes,
            queen.ack_offsets_stored_v1(p_cursor.partition_id, v_others), null,
            p_cursor.committed + 1);
        if v_fit.gap is not null and p_restores then
            return jsonb_build_object('ok', false, 'gaps', jsonb_build_array(v_fit.gap));
        end if;
        v_names := queen.ack_keys_v1(p_hashes, v_fit.fitting);
        if queen.job_retry_acked_v1(p_cursor, p_worker, v_names) is null then
            return null;
        end if;
        v_notes := jsonb_build_object('misplaced', v_fit.misplaced);
    end if;
    return v_notes
        || queen.job_ack_by_hash_v1(
            p_cursor.partition_id, c_offset, p_cursor.consumer_group, p_worker, p_hashes,
            p_statuses, p_errors, v_names);
end
$$;
