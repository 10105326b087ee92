-- nack_error_v1: a cursor's last error, if it still applies once p_committed is settled; otherwise
-- NULL.
create or replace function queen.nack_error_v1(p_error queen.nack_error, p_committed bigint)
returns queen.nack_error
language sql immutable
as $$
    select case when p_error."offset" > p_committed then p_error end;
$$;
