-- schema.sql describes these.
create index flow_jobs_held on queen.flow_jobs (queue, due_at, message_id) where state = 'held' and kind > 0;
create index flow_jobs_held_keys on queen.flow_jobs (queue, key, kind, due_at) where state = 'held' and kind > 0;
create index flow_jobs_failed on queen.flow_jobs (key, ended_at) where state = 'failed' and ended_at is not null;
