-- follows the functions
-- The old ones rely on the old keys. The new ones work with both.
alter table queen.schedules drop constraint schedules_pkey,
    add constraint schedules_pkey primary key using index schedules_generations;
alter table queen.job_keys drop constraint job_keys_pkey,
    add constraint job_keys_pkey primary key using index job_keys_generations;
