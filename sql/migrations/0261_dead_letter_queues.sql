-- A dead letter names its queue and its reason, so that every filter of the listing has an index.
-- The table is rewritten once. Calls that read or file dead letters wait meanwhile.

lock table queen.log_dlq;
drop index queen.log_dlq_partition;

-- No listing could show a dead letter without a partition.
delete from queen.log_dlq d where not exists (select from queen.log_partitions p where p.id = d.partition_id);

create function queen.log_dlq_queue_of(p_partition_id uuid) returns uuid
language plpgsql stable
set enable_seqscan = off
as $$
begin
    return (select p.queue_id from queen.log_partitions p where p.id = p_partition_id limit 1);
end
$$;

-- No foreign key: the dead letters of a deleted queue may outlast it, so readers start from queen.queues.
alter table queen.log_dlq add column queue_id uuid;
alter table queen.log_dlq
    alter column queue_id type uuid using queen.log_dlq_queue_of(partition_id),
    alter column queue_id set not null,
    -- Stands for id in the indexes below. While the statistics say that the table is empty, the planner would look up
    -- an id in any index that has the column, and read that index whole.
    add column sort_id uuid not null generated always as (id) stored,
    -- The first line of the error, cut to 120 characters. Never empty, because an empty filter selects everything.
    add column reason text collate "C" not null generated always as (
        coalesce(nullif(btrim(split_part(left(error, 120), E'\n', 1), E' \t\r'), ''), '(no reason)')) stored;

create function queen.log_dlq_set_queue() returns trigger
language plpgsql
as $$
begin
    new.queue_id := coalesce(queen.log_dlq_queue_of(new.partition_id), '00000000-0000-0000-0000-000000000000');
    return new;
end
$$;
create trigger log_dlq_set_queue before insert on queen.log_dlq
for each row when (new.queue_id is null) execute function queen.log_dlq_set_queue();

-- The order of the listing, for each filter. dlq_matching_v1 chooses among them by their first column.
create index log_dlq_queue on queen.log_dlq (queue_id, failed_at desc, sort_id) include (reason);
create index log_dlq_partition on queen.log_dlq (partition_id, failed_at desc, sort_id);
create index log_dlq_group on queen.log_dlq (consumer_group, queue_id, failed_at desc, sort_id);
create index log_dlq_reason on queen.log_dlq (reason, queue_id, failed_at desc, sort_id);

-- The order of a bulk replay. With the last three columns, a step skips what it does not select inside the index.
create index log_dlq_replayable on queen.log_dlq (queue_id, partition_id, "offset", failed_at, consumer_group, reason)
    where payload is not null;
create index log_dlq_unreadable on queen.log_dlq (queue_id, "offset") where payload is null;
