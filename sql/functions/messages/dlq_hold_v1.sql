-- dlq_hold_v1: replays the dead letter of a job in a flow as a held job (flows/README.md).
--
-- Parameters: p_hash, p_blob  of the copy
--             p_for_group  with onlyFailedGroup
--             p_queue  the job queue that gets the copy; NULL = its own
-- Algorithm:  an `after` job keeps its turn.
--             A copy for all groups of its own queue serves all their dead letters.
-- Tables:     log_timers, flow_jobs (insert), those of dlq_delete_v1, flow_offsets_settle_v1 and
--             flow_jobs_replace_v1
-- Locks:      those of dlq_delete_v1; the caller holds those of dlq_flows_lock_v1, and the dead
--             letter
create or replace function queen.dlq_hold_v1(
    p_id uuid, p_hash bytea, p_blob bytea, p_for_group boolean, p_queue text default null
)
returns void
language plpgsql
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    c_id constant uuid := queen.uuid_v7_v1();
    v_letter queen.log_dlq;
    v_dead queen.flow_jobs;
    v_waits boolean;
begin
    select * into v_letter from queen.log_dlq d where d.id = p_id;
    perform queen.flow_offsets_settle_v1(
        v_letter.partition_id, array[v_letter."offset"], array[v_letter."offset"])
    from queen.flow_job_of_letter_v1(p_id) as f
    where f.state = 'open';
    select * into v_dead from queen.flow_job_of_letter_v1(p_id);
    if not found
    then -- another dead letter of the same step has served this one
        return;
    end if;
    p_queue := coalesce(p_queue, v_dead.queue);
    v_waits := queen.flow_waits_for_key_v1(v_dead);
    insert into queen.log_timers (
        queue, timer_key, partition, deliver_at, visible_at, txn, message_id, hash, blob,
        created_at, updated_at, push_digest, in_flow, reopens, is_job)
    values (p_queue, c_id, 'Default', c_now,
            case when v_waits then 'infinity' else c_now end,
            convert_to('dlq:' || p_id, 'UTF8'), c_id, p_hash, p_blob, c_now, c_now,
            queen.push_digest_v1('Default', 'dlq:' || p_id),
            true, p_for_group, true);
    insert into queen.flow_jobs (
        message_id, key, state, kind, due_at, deliver_at, concurrency, cooldown_seconds, after,
        queue, timer_key, job_id, replayed_for, unfinished_in, replay_partition_id,
        replay_offset, replay_created_at, turn_id)
    values (c_id, v_dead.key,
            case when v_waits then 'held' else 'open' end,
            v_dead.kind,
            case when v_dead.after is null then c_now else v_dead.due_at end,
            case when v_dead.after is not null then c_now end,
            v_dead.concurrency, v_dead.cooldown_seconds, v_dead.after, p_queue, c_id,
            coalesce(v_dead.job_id, v_dead.timer_key),
            (
                select t.group_id
                from queen.dlq_retry_target_v1(p_id) as t
                where p_for_group
            ),
            case when p_for_group then v_dead.unfinished_in end,
            v_letter.partition_id, v_letter."offset", v_letter.created_at,
            case when v_dead.after is not null then queen.flow_turn_beside_v1(v_dead) end);
    perform queen.dlq_delete_v1(
        array(
            select d.id
            from queen.log_dlq d
            where d.id = any (array(select queen.flow_job_letters_v1(v_dead)))
              and (d.consumer_group = v_letter.consumer_group
                   or (not p_for_group and p_queue = v_dead.queue))
            for update skip locked
        ),
        'replayed');
    if not exists (select from queen.flow_job_letters_v1(v_dead)) then
        perform queen.flow_jobs_replace_v1(array[v_dead.message_id], p_replaced => true);
    end if;
end
$$;
