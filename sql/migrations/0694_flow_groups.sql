-- schema.sql describes this.
alter table queen.flow_jobs add column unfinished_in bigint[];
