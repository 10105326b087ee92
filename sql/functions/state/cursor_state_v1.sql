-- cursor_state_v1: what a cursor is doing, and to which messages. Always one row.
--
-- Parameters: p_cursor     all NULL if it is not made
--             p_committed  the offset before its next message
-- Returns:    state    running, retry_pause, lease_expired, retry_due or ready (README.md). A
--                 drained cursor is ready. claim_hold_v1 says what else may keep it waiting.
--             leased_upto, expired_upto  the last offset of a live lease, or of an expired one
--             failing  the open message that a nack has named
--             pausing  during a retry pause: that message, or else the next one
create or replace function queen.cursor_state_v1(
    p_cursor queen.log_consumers, p_committed bigint, p_now timestamptz
)
returns table (state text, leased_upto bigint, expired_upto bigint, failing bigint, pausing bigint)
language sql stable
as $$
    select case
               when sign.is_leased then 'running'
               when sign.pauses then 'retry_pause'
               when sign.batch_end is not null then 'lease_expired'
               when sign.failing > p_committed then 'retry_due'
               else 'ready'
           end,
           case when sign.is_leased then sign.batch_end end,
           case when not sign.is_leased then sign.batch_end end,
           case when sign.failing > p_committed then sign.failing end,
           case when sign.pauses then greatest(sign.failing, p_committed + 1) end
    from (
        select queen.lease_is_live_v1(p_cursor, p_now) as is_leased,
               hold.paused_until is not null
               and queen.cursor_paused_for_v1(p_cursor) > p_committed as pauses,
               case when p_cursor.batch_end > p_committed then p_cursor.batch_end end as batch_end,
               queen.cursor_failing_v1(p_cursor) as failing
        from queen.claim_hold_v1(p_cursor, p_now) as hold
    ) as sign;
$$;
