-- A trace can outlive its partition, so it records its tenant itself. The default is the default tenant.
alter table queen.message_traces add column tenant uuid not null default '00000000-0000-0000-0000-000000000001';
