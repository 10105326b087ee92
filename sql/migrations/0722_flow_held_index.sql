-- follows the functions
drop index queen.flow_jobs_held, queen.flow_jobs_key;
