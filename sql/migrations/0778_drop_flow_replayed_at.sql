-- follows the functions
alter table queen.flow_jobs drop column replayed_at;
