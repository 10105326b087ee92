-- schema.sql describes this.
create table queen.sqs_keys (
    queue_id uuid not null,
    digest bytea not null,
    message_id uuid not null,
    expires_at timestamptz not null,
    created_at timestamptz,
    "offset" bigint,
    primary key (queue_id, digest)
);
create index sqs_keys_expiry on queen.sqs_keys (expires_at);
