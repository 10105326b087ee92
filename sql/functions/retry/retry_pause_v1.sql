-- retry_pause_v1: how long a failed message waits for its retry.
--
-- Parameters: p_retry  which retry follows, from 1
-- Algorithm:  retryDelay, multiplied by retryBackoff for each further retry. retryDelayMax caps
--             only the growth. After 31 steps any factor has reached the largest cap.
create or replace function queen.retry_pause_v1(p_queue queen.queues, p_retry int)
returns interval
language sql stable
as $$
    select interval '1 millisecond'
        * least(
            p_queue.retry_delay * power(coalesce(p_queue.retry_backoff, 1), least(p_retry - 1, 31)),
            greatest(p_queue.retry_delay, coalesce(p_queue.retry_delay_max, 300000)));
$$;
