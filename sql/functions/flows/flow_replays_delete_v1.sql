-- flow_replays_delete_v1: deletes a group's replays that have not fired, also the cancelled ones.
--
-- Parameters: p_partition_id, p_upto  only the waiting jobs that were rewound, up to this offset.
--                 Their marks go too, and their dead letters count again. NULL = all replays
-- Algorithm:  the failure that such a replay had replaced counts again, unless another group's
--             replay stands for it. The caller then settles it by the remaining groups.
--             A replay whose timer is locked is left to timers_reopen_v1.
-- Tables:     flow_jobs (update, delete), log_timers, cancelled_timers, log_jobs (delete), log_dlq
--             (update)
-- Locks:      log_timers, flow_jobs, cancelled_timers and log_dlq, all SKIP LOCKED; the caller
--             holds the cancelled replays, or the cursor
create or replace function queen.flow_replays_delete_v1(
    p_group queen.log_groups, p_partition_id uuid default null, p_upto bigint default null
)
returns void
language plpgsql
as $$
declare
    v_replay queen.flow_jobs;
begin
    for v_replay in
        select *
        from queen.flow_jobs replay
        where replay.replayed_for = p_group.id
          and replay.partition_id is null
          and replay.state <> 'cooling'
          and (p_partition_id is null
               or (replay.replay_partition_id = p_partition_id
                   and replay.replay_offset <= p_upto
                   and replay.rewound_from is not null
                   and replay.state in ('held', 'open')))
    loop
        -- 1. Undo a rewind. Without its mark, a timer that is firing opens no job.
        if p_partition_id is not null then
            perform queen.jobs_delete_v1(
                p_group.id, p_partition_id, v_replay.replay_offset, v_replay.replay_offset);
            update queen.log_dlq letter
            set rewound_for = null
            where letter.id = any (array(
                          select unlocked.id
                          from queen.job_letters_rewound_v1(
                                   p_group.id, p_partition_id, v_replay.replay_offset,
                                   v_replay.replay_offset) as rewound
                          join queen.log_dlq unlocked on unlocked.id = rewound.id
                          for update of unlocked skip locked
                      ));
        end if;

        -- 2. Delete its timer, or the record of its cancel.
        if v_replay.state in ('held', 'open') then
            delete from queen.log_timers timer
            where timer.ctid = (
                      select unfired.ctid
                      from queen.log_timers unfired
                      where unfired.queue = v_replay.queue
                        and unfired.timer_key = v_replay.timer_key
                        and unfired.message_id = v_replay.message_id
                      for update skip locked
                  );
            continue when not found;
        else
            delete from queen.cancelled_timers timer
            where timer.ctid = (
                      select cancelled.ctid
                      from queen.cancelled_timers cancelled
                      where cancelled.queue_id = p_group.queue_id
                        and cancelled.message_id = v_replay.message_id
                      for update skip locked
                  );
        end if;
        delete from queen.flow_jobs replay
        where replay.ctid = (
                  select unlocked.ctid
                  from queen.flow_jobs unlocked
                  where unlocked.message_id = v_replay.message_id
                  for update skip locked
              );

        -- 3. Let the failure count again.
        continue when v_replay.rewound_from = 'completed';
        perform queen.flow_jobs_replace_v1(
            array(
                select failure.message_id
                from queen.flow_jobs failure
                where failure.partition_id = v_replay.replay_partition_id
                  and failure."offset" = v_replay.replay_offset
                  and not exists (
                      select
                      from queen.flow_jobs other
                      where other.replayed_for = any (failure.unfinished_in)
                        and other.replay_offset = failure."offset"
                        and other.partition_id is null
                        and other.replay_partition_id = failure.partition_id
                  )
                for update skip locked
            ),
            p_replaced => false);
    end loop;
end
$$;
