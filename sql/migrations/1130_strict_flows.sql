-- follows the functions
-- Every replay now waits for its flow. Stored jobs keep their turns, which are in due_at.
alter table queen.flow_jobs drop column is_strict;
