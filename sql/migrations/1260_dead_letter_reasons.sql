-- commits with the functions
-- A trigger sets the reason from now on. Stored dead letters keep theirs.
alter table queen.log_dlq alter column reason drop expression;
