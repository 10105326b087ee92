-- The step of flows hurries for keys whose jobs end quickly.
alter table queen.flow_changes add column ended_quickly boolean;
