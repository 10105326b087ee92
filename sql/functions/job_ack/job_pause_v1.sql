-- job_pause_v1: how long a nacked row waits.
--
-- Parameters: p_failures  before this nack
--             p_delay_ms  what the nack asks for; NULL = the queue decides
-- Algorithm:  in a job queue, and under retryMode "later", the pause is up to a quarter longer,
--             so that jobs which failed together do not return together.
create or replace function queen.job_pause_v1(
    p_queue queen.queues, p_status text, p_failures int, p_delay_ms bigint
)
returns interval
language sql
as $$
    select case
        when p_delay_ms is not null then p_delay_ms * interval '1 millisecond'
        when p_status = 'retry' then interval '0'
        else queen.retry_pause_v1(p_queue, p_failures + 1)
                * case
                    when p_queue.retry_mode = 'later' or p_queue.profile = 'jobs'
                        then 1 + random() / 4
                    else 1
                end
    end;
$$;
