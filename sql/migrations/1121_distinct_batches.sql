-- commits with the functions
-- A leased batch now ends before a repeated id, which replaces the rules that used these.
alter type queen.lease_expiries drop attribute unclear_upto;
alter table queen.log_consumers drop column released_start;
