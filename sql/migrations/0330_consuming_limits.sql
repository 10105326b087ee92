-- NULL until an option is set, so that the answers about other queues do not show it.
alter table queen.queues
    add column paused boolean,
    add column max_concurrency int,
    add column rate_limit jsonb; -- {"messages": 100, "perSeconds": 60}
