-- follows the functions
-- changes indexes concurrently
drop index queen.log_timers_pushed;
