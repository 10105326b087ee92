-- lag_since_v1: the moment from which pending messages count as lag. It may be in the future.
--
-- Parameters: p_oldest    when the first of them was pushed; NULL = there are none
--             p_pending   their number in the partition; NULL = unknown, so a window may hold them
--             p_ready_at  as of job_figures_v1. No delay holds a retry or a replay that is due.
-- Algorithm:  the time for which the queue itself holds a message back (claim_hold_v1) is no lag.
create or replace function queen.lag_since_v1(
    p_queue queen.queues,
    p_oldest timestamptz,
    p_pending bigint default null,
    p_ready_at timestamptz default null
)
returns timestamptz
language sql stable
as $$
    select p_oldest
        + greatest(
            interval '0',
            least(
                p_ready_at - p_oldest,
                make_interval(
                    secs => greatest(
                        p_queue.delayed_processing,
                        case when (p_pending >= 100) is not true then p_queue.window_buffer end))));
$$;
