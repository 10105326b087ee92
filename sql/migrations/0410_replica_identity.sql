-- A publication of all tables would otherwise forbid the purge of this table.
alter table queen.retention_history replica identity full;
