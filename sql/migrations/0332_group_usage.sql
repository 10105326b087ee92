-- What a group has used of its queue's maxConcurrency and rateLimit. Only claims write it, and each write raises the generation.
create table queen.group_usage (
    queue_id uuid not null,
    consumer_group text not null,
    generation bigint not null,
    leased uuid[] not null,           -- the partitions where it may hold a lease
    counted_at timestamptz,           -- when those were last searched for in the work list; NULL = they are unknown
    spent_at timestamptz[] not null,  -- its recent deliveries, oldest first
    spent int[] not null,             -- and the messages of each
    hand bigint not null,             -- the search of a long work list continues above this position
    round_end bigint not null,        -- and starts again after this one, which was the newest when the round began
    primary key (queue_id, consumer_group, generation),
    foreign key (queue_id, consumer_group) references queen.log_groups on delete cascade
) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 500, vacuum_truncate = off);
