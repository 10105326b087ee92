-- Apart from the columns, so that reads go on while the tables are scanned.
update queen.flow_jobs f set undelayed = true
from queen.log_timers t
where t.queue = f.queue and t.timer_key = f.timer_key and t.message_id = f.message_id and t.undelayed;
create index log_timers_held on queen.log_timers (queue, deliver_at, message_id) where not isfinite(visible_at);
create index flow_jobs_failed_ids on queen.flow_jobs (md5(key || queue || coalesce(job_id, timer_key)))
    where state = 'failed';
create index flow_jobs_turns on queen.flow_jobs (key, state, kind, due_at, coalesce(turn_id, message_id))
    include (turn_id, message_id, deliver_at) where key is not null;
create index flow_jobs_replays on queen.flow_jobs (replayed_for, replay_offset)
    where replayed_for is not null and partition_id is null;
