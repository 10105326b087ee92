-- schema.sql describes these.
alter table queen.log_consumers add column released_start bigint;
alter table queen.log_passed_ranges add column lease_offsets int8range;
alter table queen.log_passed add column lease_offsets int8range;
