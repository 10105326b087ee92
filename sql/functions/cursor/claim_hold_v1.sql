-- claim_hold_v1: what keeps a group from claiming a partition, and until when.
--
-- Parameters: p_pending  messages behind the cursor; p_oldest  when the first of them was pushed
--             Without the last three, only the cursor is judged. A claim does that before it locks
--             the row.
-- Returns:    reason    a state of why_advice_v1; NULL = the partition can be claimed
--             ends_at   when the hold ends, or when the last one ended; claims serve the earliest
--                 first
--             due_upto  a batch takes only messages that were pushed up to this time
--             leased_until, paused_until, delayed_until  each wait alone; NULL unless it is in
--                 force
-- Algorithm:  a retry pause is a released_at in the future, before a message whose nack began a
--             pause.
--             A suspect that waits for a turn is held until its next look (suspect_turn_v1).
--             A window ends windowBuffer after its first message, so that a busy partition does not
--             starve, or when it has 100 messages.
--             Other times lie in the future only after the clock was set back, and hold nothing.
--             A pause of the queue or group has no end, so an hour stands for it. Limits on a whole
--             group are in claim_room_v1.
create or replace function queen.claim_hold_v1(
    p_cursor queen.log_consumers,
    p_now timestamptz,
    p_queue queen.queues default null,
    p_pending bigint default null,
    p_oldest timestamptz default null
)
returns table (
    reason text,
    ends_at timestamptz,
    due_upto timestamptz,
    leased_until timestamptz,
    paused_until timestamptz,
    delayed_until timestamptz
)
language sql stable
as $$
    select case
               when h.leased then 'leased'
               when h.halt is not null then h.halt
               when h.paused then 'retry_pause'
               when h.turn_at > p_now then 'crash_loop'
               when h.delay_end > p_now then 'delayed'
               when h.window_end > p_now then 'window_buffer'
           end,
           case
               when h.leased then p_cursor.lease_expires_at
               when h.halt is not null then p_now + interval '1 hour'
               else greatest(
                       least(
                           greatest(p_oldest, p_cursor.released_at),
                           p_now - interval '1 microsecond'),
                       h.delay_end, h.window_end, h.turn_at,
                       case when h.paused then p_cursor.released_at end,
                       p_cursor.lease_expires_at)
           end,
           case
               when p_queue.delayed_processing > 0
                   then p_now - make_interval(secs => p_queue.delayed_processing)
               else 'infinity'
           end,
           case when h.leased then p_cursor.lease_expires_at end,
           case when h.paused then p_cursor.released_at end,
           nullif(greatest(h.delay_end, h.window_end, p_now), p_now)
    from (
        select queen.lease_is_live_v1(p_cursor, p_now) as leased,
               case -- so that the planner drops the call when there is no queue
                   when p_queue.id is not null
                       then queen.claim_pause_v1(p_queue, p_cursor.consumer_group)
               end as halt,
               p_cursor.released_at > p_now
               and p_cursor.released_pauses
               and (p_cursor.released_signal = 'retry'
                    or (p_cursor.released_signal = 'failed' and p_cursor.batch_retry_count > 0))
               and (p_cursor.committed
                        >= queen.cursor_paused_for_v1(p_cursor)) is not true as paused,
               case
                   when p_cursor.batch_end > p_cursor.committed
                       then (p_cursor.expiries).reprieve.waits_until
               end as turn_at,
               case
                   when p_queue.delayed_processing > 0
                       then p_oldest + make_interval(secs => p_queue.delayed_processing)
               end as delay_end,
               case
                   when p_queue.window_buffer > 0 and p_pending < 100
                       then p_oldest + make_interval(secs => p_queue.window_buffer)
               end as window_end
    ) as h;
$$;
