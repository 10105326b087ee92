-- log_timers_page_v2: timers of a queue in byte order of their keys, with their messages.
--
-- Parameters: p_queue  the queue
--             p_after  exclusive; '' = from the first
--             p_limit  most rows
--             p_retries  as of queue_timers_v1
-- Returns:    the rows of queue_timers_v1; blob is NULL once 64 MiB of messages precede it, and the
--             caller ends its page there
-- Tables:     those of queue_timers_v1
-- Locks:      none
create or replace function queen.log_timers_page_v2(
    p_queue text, p_after text, p_limit int, p_retries boolean default true
)
returns table (
    timer_key text,
    partition text,
    deliver_at timestamptz,
    txn bytea,
    message_id uuid,
    attempts int,
    last_error text,
    created_at timestamptz,
    updated_at timestamptz,
    blob bytea,
    frame int
)
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select t.timer_key, t.partition, t.deliver_at, t.txn, t.message_id, t.attempts, t.last_error,
           t.created_at, t.updated_at,
           case
               when sum(length(t.blob)) over (order by t.timer_key collate "C") - length(t.blob)
                       < 64 << 20
                   then t.blob
           end,
           t.frame
    from queen.queue_timers_v1(p_queue, '', p_after, p_limit, p_retries) as t
    order by t.timer_key collate "C";
$$;
