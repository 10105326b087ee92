-- why_row_reason_v1: what keeps a group from claiming an open row; NULL = nothing.
--
-- Parameters: p_own  the reason of why_rows_v1
--             p_replay_paused_until  of replay_first_v1
--             p_room  the reason of group_room_v1
create or replace function queen.why_row_reason_v1(
    p_queue queen.queues, p_group text, p_own text, p_replay_paused_until timestamptz, p_room text
)
returns text
language sql stable
as $$
    select coalesce(
        nullif(p_own, 'retry_pause'),
        queen.claim_pause_v1(p_queue, p_group),
        p_own,
        case when p_replay_paused_until is not null then 'retry_pause' end,
        p_room);
$$;
