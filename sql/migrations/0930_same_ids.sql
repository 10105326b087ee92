-- commits with the functions
-- schema.sql describes these.
alter type queen.lease_expiries add attribute unclear_upto bigint;
alter table queen.log_passed add column offsets bigint[];
