-- retry_is_alone_v1: whether an ordered cursor delivers the message at p_offset by itself, because
-- it is a retry in a job queue. A batch has one count of attempts and one last error, which the
-- messages behind it would otherwise share.
create or replace function queen.retry_is_alone_v1(
    p_queue queen.queues, p_cursor queen.log_consumers, p_offset bigint
)
returns boolean
language sql immutable
as $$
    select p_queue.lease_scope = 'message'
    and (p_cursor.failed_offset = p_offset and p_cursor.batch_retry_count > 0
         or p_cursor.released_offset = p_offset
         and p_cursor.released_signal = 'retry'
         and p_cursor.released_pauses);
$$;
