-- retry_pause_v1: how long a nacked message waits for its next delivery.
--
-- Parameters: p_status    of the nack: failed or retry
--             p_failures  before this nack
--             p_asked     the pause that the nack asks for; NULL = the options decide
--             p_is_row    it waits in a row of log_jobs, not at the head of its partition
-- Algorithm:  retryDelay, multiplied by retryBackoff for each earlier failure. retryDelayMax caps
--             only the growth. After 31 steps any factor has reached the largest cap.
--             In a job queue, and under retryMode "later", a row waits up to a quarter longer, so
--             that jobs which failed together do not return together.
create or replace function queen.retry_pause_v1(
    p_queue queen.queues,
    p_group text,
    p_status text,
    p_failures int,
    p_asked interval,
    p_is_row boolean
)
returns interval
language plpgsql
as $$
declare
    v_options queen.options_in_force;
    v_pause interval;
begin
    if p_asked is not null or p_status = 'retry' then
        return coalesce(p_asked, '0');
    end if;
    v_options := queen.options_in_force_v1(p_queue, p_group);
    v_pause := interval '1 millisecond' * least(
        v_options.retry_delay * power(coalesce(v_options.retry_backoff, 1), least(p_failures, 31)),
        greatest(v_options.retry_delay, coalesce(v_options.retry_delay_max, 300000)));
    if p_is_row and (v_options.retry_mode = 'later' or p_queue.profile = 'jobs') then
        v_pause := v_pause * (1 + random() / 4);
    end if;
    return v_pause;
end
$$;
