-- follows the functions
drop table queen.flow_wakeups, queen.flow_walks;
drop index queen.flow_jobs_new, queen.flow_jobs_watch, queen.flow_jobs_check, queen.flow_jobs_cooling;
