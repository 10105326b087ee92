-- follows the functions
-- Epochs tell the cursors of a removed group.
alter table queen.log_groups drop column emptying;
