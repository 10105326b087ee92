-- Rows of both tables are inserted under the lock of their partition, so the foreign keys never wait.

-- Messages that a replay appended to the partition in which they had failed.
create table queen.dlq_copies (
    partition_id uuid not null references queen.log_partitions (id) on delete cascade,
    "offset" bigint not null,
    origin bigint not null,                                 -- offset of the original, also for a copy of a copy
    letter_id uuid not null,                                -- the copy's transaction id is dlq:<letter_id>
    message_id uuid not null,
    primary key (partition_id, "offset")
);
create index dlq_copies_origin on queen.dlq_copies (origin, partition_id, "offset");

-- Dead letters that the replay of another one removed. A client that listed them earlier may still replay them.
create table queen.dlq_receipts (
    id uuid primary key,                                    -- of the dead letter
    partition_id uuid not null,
    copy_offset bigint not null,
    consumer_group text not null,
    transaction_id bytea,
    foreign key (partition_id, copy_offset) references queen.dlq_copies on delete cascade
);
create index dlq_receipts_copy on queen.dlq_receipts (partition_id, copy_offset);
create index dlq_receipts_transaction on queen.dlq_receipts (md5(transaction_id), partition_id);
