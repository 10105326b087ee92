-- For the age of the outbox's backlog.
alter table queen.outbox add column pushed_at timestamptz not null default statement_timestamp();
