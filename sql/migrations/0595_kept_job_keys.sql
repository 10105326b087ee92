-- schema.sql describes these.
alter table queen.job_keys add column kept_for bytea, add column awaited_since timestamptz, add column kept_due_at timestamptz;
create index job_keys_kept on queen.job_keys (kept_for, kept_due_at) where kept_for is not null;
