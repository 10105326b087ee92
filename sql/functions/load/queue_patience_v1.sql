-- queue_patience_v1: how long a ready message may wait before it is reported as late.
--
-- Returns:    five minutes, or half of the time that the queue's age limit leaves after its own
--             delays
create or replace function queen.queue_patience_v1(p_queue queen.queues)
returns interval
language sql immutable
as $$
    select greatest(
        interval '0',
        least(
            interval '5 minutes',
            (queen.job_age_limit_v1(p_queue)
                 - make_interval(
                     secs => greatest(p_queue.delayed_processing, p_queue.window_buffer))) / 2));
$$;
