-- Paused groups are named in the queue's row, which every claim reads anyway. queue_limits_changed_v1 keeps the two times.
alter table queen.queues
    add column paused_groups text[],    -- NULL = none
    add column capped_at timestamptz,   -- when maxConcurrency was last turned on
    add column reopened_at timestamptz; -- when a pause last ended, or a limit was raised or removed

-- For log_recent_room_v1.
create index queues_capped on queen.queues (id) where max_concurrency > 0;
create index queues_reopened on queen.queues (reopened_at) where reopened_at is not null;
