-- why_duplicate_step_v1: whether leases expire because the consumer's transaction is a duplicate.
--
-- Parameters: columns of why_cursors_v2. The result is never NULL.
create or replace function queen.why_duplicate_step_v1(
    p_batch_end bigint, p_expiries int, p_last_error queen.nack_error
)
returns boolean
language sql immutable
as $$
    select (p_batch_end is not null
            and p_expiries > 0
            and p_last_error.error = queen.duplicate_step_error_v1()) is true;
$$;
