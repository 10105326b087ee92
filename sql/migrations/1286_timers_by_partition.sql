-- Delayed pushes with one id can wait for many partitions.
create index log_timers_by_id on queen.log_timers (queue, hash, partition)
    where push_digest is not null;
drop index queen.log_timers_pushed;
