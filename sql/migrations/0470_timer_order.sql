-- Timers that are due together fire in the order in which they were set, and a push finds the delayed message that it repeats.
create index log_timers_due on queen.log_timers (visible_at, updated_at, message_id);
create index log_timers_pushed on queen.log_timers (queue, hash) where push_digest is not null;
drop index queen.log_timers_visible;
