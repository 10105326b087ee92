-- schema.sql describes these.
alter table queen.log_dlq add column lease_id text, add column rewound_for bigint;
