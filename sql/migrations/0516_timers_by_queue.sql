-- A step of its own, so that only writers of timers wait for it.
create index log_timers_queue_due on queen.log_timers (queue, visible_at, updated_at, message_id) where visible_at is not null;
