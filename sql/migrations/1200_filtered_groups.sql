-- commits with the functions
-- schema.sql describes what is new.
alter table queen.queues add column filter_of uuid, add column filter_group text;
create index queues_filters on queen.queues (filter_of) where filter_of is not null;
alter table queen.log_segments add column source_offsets bigint[];
