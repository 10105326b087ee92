-- Lets partition_id_new_v1 avoid the ids of retired partitions. An upgrade finds the table empty.
create index retired_partitions_id on queen.retired_partitions (id);
