-- commits with the functions
alter table queen.log_consumers add column passed_over bigint;
alter type queen.lease_expiries add attribute spans int8range[];
