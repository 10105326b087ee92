-- schema.sql describes these.
alter table queen.queues add column sqs jsonb, add column sqs_changed_at timestamptz, add column sqs_closed_until timestamptz;
