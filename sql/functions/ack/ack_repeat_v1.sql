-- ack_repeat_v1: answers an ack under the lease that its cursor has released last. It changes
-- nothing.
--
-- Parameters: p_row  the locked cursor; p_cursor  what counts as committed for this ack
--             p_signal, p_off, p_max_ok, p_lists, p_dead  signal, signal_offset, upto, lists and
--                 dead of log_ack_resolve_v1
-- Returns:    as log_ack_by_hash_v1: the first answer again, or a refusal if this ack means
--             something else
-- Tables:     log_jobs (read)
create or replace function queen.ack_repeat_v1(
    p_row queen.log_consumers,
    p_worker text,
    p_cursor bigint,
    p_signal text,
    p_off bigint,
    p_max_ok bigint,
    p_lists jsonb,
    p_dead jsonb
)
returns jsonb
language plpgsql
as $$
declare
    v_same boolean;
begin
    -- The same in effect: the same signal at the same offset, the same position reached.
    v_same := case
        when p_row.released_signal is null
            then p_signal is null
            and (p_max_ok = p_row.released_upto or (p_max_ok is not null and p_row.lease_conflated))
        when p_off is distinct from p_row.released_offset then false
        when p_row.released_signal = 'aside' then p_signal is not null
        when p_row.released_signal = 'dlq' then p_signal in ('failed', 'dlq')
        when p_row.released_signal = 'dropped' then p_signal = 'failed'
        else p_signal = p_row.released_signal and coalesce(p_max_ok, p_cursor) = p_row.released_upto
    end;
    if v_same is not true then
        return jsonb_build_object('ok', false, 'error', 'invalid or expired lease');
    end if;
    return jsonb_build_object(
            'ok', true,
            'leaseReleased', true,
            'dlq', false,
            'acked', 0,
            'repeat', true,
            'dlqHashes', case when p_row.released_signal = 'dlq' then p_dead else '[]' end)
            || case
                when p_row.lease_conflated and p_row.released_signal is null
                    then jsonb_build_object('conflated', p_row.released_upto - p_row.released_from)
                else '{}'
            end || p_lists
            || jsonb_strip_nulls(
                jsonb_build_object(
                    'letters', case
                        when p_row.jobs_floor is not null
                            then queen.job_dying_v1(p_row.partition_id, p_worker)
                    end));
end
$$;
