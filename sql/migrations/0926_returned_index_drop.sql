-- follows the functions
-- changes indexes concurrently
drop index queen.log_jobs_returned;
