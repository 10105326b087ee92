-- flow_job_move_v1: keeps a job in its flow after its timer has got another time or message.
--
-- Parameters: p_message_id  the id that it had; p_timer  as it is now
-- Algorithm:  a job that was released and has not fired is held again, so that it takes no place
--             until its time.
--             A job with a fixed turn keeps that.
-- Tables:     flow_jobs, log_timers (update)
-- Locks:      the caller holds the timer
create or replace function queen.flow_job_move_v1(p_message_id uuid, p_timer queen.log_timers)
returns void
language plpgsql
as $$
declare
    v_waits_for_key boolean;
begin
    update queen.flow_jobs f
    set message_id = p_timer.message_id,
        state = 'held',
        undelayed = null,
        turn_id = case when f.deliver_at is not null then coalesce(f.turn_id, f.message_id) end,
        due_at = case when f.deliver_at is null then p_timer.deliver_at else f.due_at end,
        deliver_at = case when f.deliver_at is not null then p_timer.deliver_at end
    where f.message_id = p_message_id
    returning queen.flow_waits_for_key_v1(f)
    into v_waits_for_key;
    update queen.log_timers t
    set visible_at = 'infinity'
    where v_waits_for_key and t.queue = p_timer.queue and t.timer_key = p_timer.timer_key;
end
$$;
