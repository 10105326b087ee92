-- follows the functions
drop index queen.flow_jobs_held;
