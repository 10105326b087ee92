-- Counts the messages of a deleted queue while its partitions are dropped, for the audit log. The row goes once the
-- count is logged.
create table queen.queue_deletions (
    queue_id uuid primary key,
    queue text not null,                    -- stored name
    subject bytea not null,
    address bytea not null,
    request_id bytea not null,
    messages bigint not null default 0
);
