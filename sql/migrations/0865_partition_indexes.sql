-- changes indexes concurrently
-- An erase finds a partition's rows through these. No other statement can choose an expression.
create index schedules_partition on queen.schedules (hashtextextended(queue || partition, 0));
create index cancelled_timers_partition on queen.cancelled_timers
    (hashtextextended(queue_id::text || partition, 0));
