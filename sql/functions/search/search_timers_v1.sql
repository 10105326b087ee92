-- search_timers_v1: a queue's timers in a round of search_timers_step_v1, by key.
--
-- Parameters: p_after  a key, exclusive; '' = from the first. The key of a cancelled timer is its
--                 message id.
-- Returns:    state, run_at  as of job_status_v1
--             hash           of the only transaction id that finds it; NULL if it may be a replay
--             replay_id      its row of flow_jobs, if it is a replay for one group
-- Algorithm:  as search_partitions_v1.
-- Tables:     log_timers, cancelled_timers (read)
-- Locks:      none
create or replace function queen.search_timers_v1(
    p_round int, p_queue_id uuid, p_queue text, p_after text
)
returns table (
    key text,
    partition text,
    created_at timestamptz,
    blob bytea,
    state text,
    run_at timestamptz,
    hash bytea,
    replay_id uuid
)
language sql stable
as $$
    (
        select t.timer_key, t.partition, t.created_at, t.blob,
               case
                   when queen.timer_is_held_v1(t.visible_at, t.deliver_at) then 'held'
                   else 'scheduled'
               end,
               case
                   when isfinite(t.visible_at) then t.visible_at
                   when t.deliver_at > statement_timestamp() then t.deliver_at
               end,
               case when position('dlq:' in t.txn) <> 1 then t.hash end,
               case when t.reopens then t.message_id end
        from queen.log_timers t
        where p_round = 1 and t.queue = p_queue collate "C" and t.timer_key > p_after collate "C"
        order by t.timer_key
    )
    union all
    (
        select t.message_id::text, t.partition, t.created_at, t.blob, 'cancelled', null, null, null
        from queen.cancelled_timers t
        where p_round = 2
          and t.queue_id = p_queue_id
          and t.message_id > case
              when p_round = 2 and p_after <> '' then p_after::uuid
              else '00000000-0000-0000-0000-000000000000'
          end
        order by t.message_id
    );
$$;
