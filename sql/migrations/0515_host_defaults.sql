-- Each keeper reports its QUEEN_DEFAULT_* settings with its counters.
alter table queen.metrics_last add column queue_defaults jsonb;
