-- lease_is_retry_v1: whether an ordered cursor's lease, live or expired, is for a row of log_jobs.
-- Never NULL.
--
-- Such a lease has an empty batch, and keeps the partition from running a second message.
create or replace function queen.lease_is_retry_v1(p_cursor queen.log_consumers)
returns boolean
language sql immutable
as $$
    select (p_cursor.attempt_offset = -1 and p_cursor.batch_end is not null) is true;
$$;
