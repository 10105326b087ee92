-- schema.sql describes this.
alter table queen.log_work add column shelved_until timestamptz not null default '-infinity';
