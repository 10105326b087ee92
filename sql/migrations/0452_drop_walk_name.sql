-- follows the functions
-- Walks go by partition id, in next_id.
alter table queen.log_walks drop column next;
