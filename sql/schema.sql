-- Today's tables, for reading. Nothing applies this file: queenctl migrate builds the schema from migrations/.
-- `make schema` rewrites the definitions. It keeps the subjects, the order and the comments, so edit those here.
-- Storage parameters are left out. README.md explains the terms, the invariants and the lock order.


-- == Queues ==

-- A queue and its options (docs/queues.md). The defaults are those of a queue that a push or a pop creates.
-- An option that is NULL was never set. Partitions and dead letters outlast a deleted queue for a while,
-- so every reader starts from this table or joins it.
create table queen.queues (
    id uuid not null default gen_random_uuid(),
    name text not null,                               -- stored name, with the tenant (name_stored_v1)
    namespace text not null default '',
    task text not null default '',
    created_at timestamptz not null default now(),
    lease_time int not null default 60,               -- s
    retry_limit int not null default 3,
    retry_delay int not null default 1000,            -- ms
    dead_letter_queue boolean not null default true,  -- either this or the next column turns dead letters on
    dlq_after_max_retries boolean not null default true,
    delayed_processing int not null default 0,        -- s
    window_buffer int not null default 0,             -- s
    min_pop_wait_time int not null default 0,         -- ms
    retention_enabled boolean not null default false,
    retention_seconds int not null default 0,
    completed_retention_seconds int not null default 0,
    max_wait_time_seconds int not null default 0,
    encryption_enabled boolean not null default false,
    dedup_window_seconds int not null default 3600,   -- 0 = off
    priority int not null default 0,
    ttl int not null default 3600,                    -- stored only
    max_size int not null default 0,                  -- pending messages
    retention_sink_hold text not null default '',
    retention_sink_hold_max_seconds int not null default 604800,
    retry_scope text,                                 -- batch or message
    retry_backoff int,                                -- factor from one retry pause to the next
    retry_delay_max int,                              -- ms
    max_deliveries int,                               -- 0 = no limit
    protected boolean,
    paused boolean,
    max_concurrency int,
    rate_limit jsonb,                                 -- {"messages": 100, "perSeconds": 60}
    paused_groups text[],                             -- NULL = none
    capped_at timestamptz,                            -- when maxConcurrency was last turned on
    reopened_at timestamptz,                          -- when a pause last ended, or a limit was raised or removed
    removed_groups text[] not null default '{}',      -- groups whose old cursors the cleanup has yet to delete
    cleared_before bigint,                            -- segments below this epoch are cleared, and the cleanup has yet to delete them
    profile text,                                     -- jobs or none; configure stores its defaults in the other columns
    spread int,                                       -- partitions for the messages of Default; 0 = off
    retry_mode text,                                  -- inOrder or later
    made_by_schedule boolean,                         -- a schedule's PUT or a delayed push created it, and it was never configured
    delays_since timestamptz,                         -- its first delayed push; from then on, pushes look for waiting timers
    lease_scope text,                                 -- partition or message
    job_history boolean,
    postpone_by_push boolean,                         -- NULL = true
    jobs_cleared_at timestamptz,                      -- of the last clear of its job partition, which ends the records of earlier jobs
    sqs jsonb,                                        -- {"attributes": {...}, "tags": {...}} of the SQS endpoint
    sqs_changed_at timestamptz,                       -- when SetQueueAttributes last changed something
    sqs_closed_until timestamptz,                     -- DeleteQueue has begun, and SQS does not find the queue until then
    unconfigured boolean,                             -- its first use created it, and nobody has configured it since
    retention_keep_last int,                          -- messages that retention spares in each partition
    reads_from jsonb,                                 -- its sources: a list of names and {"queue", "where"}; NULL = it is no reader
    reads_where text,                                 -- the conditions of the sources that have none of their own
    reads_partition_by text,                          -- same, data.PATH or headers.NAME
    reads_start text,                                 -- now or all
    reads_dedup_by text,                              -- transactionId or message; NULL = only a taken id is extended. It outlasts reads_from.
    retention_bytes bigint,                           -- of its segments; 0 = no limit
    later_by_default boolean,                         -- its retry_mode is that of the profile before 2.0.0, and no call has named it since
    group_overrides jsonb,                            -- {"GROUP": {"retry_limit": 9}}, where a rate_limit of null = no limit; NULL = none. Read it through options_in_force_v1.
    filter_of uuid,                                   -- the source, if it is the hidden queue of a filtered group
    filter_group text,                                -- that group
    filtered_groups text[],                           -- the groups that have such a queue of this source; NULL = none
    primary key (id),
    unique (name)
);
create index queues_capped on queues (id) where max_concurrency > 0;
create index queues_clearing on queues (id) where cleared_before is not null;
create index queues_encrypted on queues (id) where encryption_enabled;
create index queues_filters on queues (filter_of) where filter_of is not null;
create index queues_limited on queues (id) where max_size > 0;
create index queues_listed on queues ((octet_length(name) > 512), name collate "C");
create index queues_namespace on queues (namespace);
create index queues_redriving on queues (id) where (sqs -> 'attributes') ? 'RedrivePolicy';
create index queues_reopened on queues (reopened_at) where reopened_at is not null;
create index queues_size_limited on queues (id) where retention_enabled and retention_bytes > 0;
create index queues_spread on queues (id) where spread > 0 or lease_scope = 'message';
create index queues_task on queues (task);
create index queues_with_group_options on queues (id) where group_overrides is not null;
create trigger filter_source_changed after update on queues for each row when (new.filtered_groups is not null) execute function filter_source_changed_v1();
create trigger log_delay_shortened after update on queues for each row when (new.delayed_processing < old.delayed_processing or new.window_buffer < old.window_buffer) execute function log_delay_shortened_v1();
create trigger log_queue_deleted after delete on queues for each row execute function log_queue_deleted_v1();
create trigger queue_changed after insert or update on queues for each row execute function log_wakeup_add_v1();
create constraint trigger queue_created_with_labels after insert on queues deferrable initially deferred for each row when (new.namespace <> '' or new.task <> '') execute function queue_labelled_v1();
create trigger queue_limits_changed before update on queues for each row when (old.paused is distinct from new.paused or old.paused_groups is distinct from new.paused_groups or old.max_concurrency is distinct from new.max_concurrency or old.rate_limit is distinct from new.rate_limit or old.group_overrides is distinct from new.group_overrides) execute function queue_limits_changed_v1();
create constraint trigger queue_relabelled after update on queues deferrable initially deferred for each row when (new.namespace <> old.namespace or new.task <> old.task) execute function queue_labelled_v1();
create trigger queue_size_limited after update on queues for each row when (new.max_size > 0 and old.max_size <= 0) execute function queue_size_limited_v1();
create trigger sqs_option_changed before update on queues for each row when (new.sqs is distinct from old.sqs) execute function sqs_option_changed_v1();
create trigger sqs_queue_deleted after delete on queues for each row execute function sqs_queue_deleted_v1();

-- A change of a queue that some worker may not know yet. A call that has waited for all workers deletes it.
create table queen.queue_changes (
    id uuid not null default gen_random_uuid(),
    queue_hash bigint not null,  -- of the stored name; a collision only makes a call wait
    primary key (id)
);
create index queue_changes_queue on queue_changes (queue_hash);


-- == Partitions and messages ==

-- The changing state of a partition. Its row lock serialises writes. Find it through log_partition_v1.
create table queen.log_partitions (
    id uuid not null default gen_random_uuid(),
    queue_id uuid not null,
    name text not null default 'Default',
    last_offset bigint not null default -1,  -- the next message gets last_offset + 1
    log_start bigint not null default 0,     -- messages below this offset are deleted
    txns_start bigint not null default 0,    -- hashes below this offset are purged
    last_created_at timestamptz not null default '-infinity',  -- of the newest segment; it never falls, even if the clock is set back
    last_write_at timestamptz not null default '-infinity',  -- indexed, so it changes at most once a second
    oldest_live_at timestamptz,              -- of the oldest segment; NULL = none
    oldest_txn_at timestamptz,               -- of the oldest row in log_txns; NULL = none
    created_at timestamptz not null default now(),
    generation bigint not null default 0,    -- rises after about 32 segments, so that a look-up skips old row versions
    dormant boolean not null default true,   -- some group may lack a row in log_work, so the next push lists the partition
    epoch bigint not null default 0,         -- of the newest segment
    first_offset bigint,                     -- where it continues the other partition that clients know as Default; NULL = 0
    spared_until bigint,                     -- the offset whose push ends its row in log_spared; NULL = it never had one
    last_deleted_at timestamptz,             -- created_at of the message before log_start; NULL = none, or 1.1.0 or older deleted it
    resumed_offset bigint,                   -- where it went on after the cleanup; the figures count its pushes from there
    primary key (id, generation)
);
create index log_partitions_idle on log_partitions (last_write_at) where oldest_live_at is null;
create index log_partitions_last_write on log_partitions (last_write_at) where queue_id <> '00000000-0000-0000-0000-000000000000';
create index log_partitions_queue_write on log_partitions (queue_id, last_write_at);
create trigger log_partition_changed after update on log_partitions for each row when (old.dormant or old.log_start is distinct from new.log_start or old.oldest_live_at is distinct from new.oldest_live_at or old.oldest_txn_at is distinct from new.oldest_txn_at or old.last_offset < old.spared_until and new.last_offset >= old.spared_until) execute function log_partition_changed_v1();
create trigger log_partition_deleted after delete on log_partitions referencing old table as deleted for each statement execute function log_partition_deleted_v1();

-- A time in microseconds that no safeTime of partitions/changed exceeds (functions/fetch/README.md).
create sequence queen.safe_time_mark;

-- A step back of the clock that a push has noticed. A step leaves only a few rows, which are kept.
create table queen.clock_steps (
    reached timestamptz not null,  -- the clock had shown this time
    fell_to timestamptz not null   -- and writes were then stamped from this time on
);

-- What rarely changes about a partition. It keeps ids and names unique, lets retention find its work,
-- and holds the figures that log_totals counts for the partition.
create table queen.log_catalog (
    id uuid not null default gen_random_uuid(),
    queue_id uuid not null,
    oldest_live_at timestamptz,       -- this and the next column are copies from log_partitions; this one is NULL while log_spared has it
    oldest_txn_at timestamptz,
    total bigint not null default 0,  -- messages stored
    pushed bigint not null default 0,
    consumed bigint not null default 0,
    dead bigint not null default 0,   -- dead letters
    name text not null,
    group_ids bigint[],               -- groups with a cursor; NULL = the partition is not counted yet
    completed bigint[],               -- of those cursors, aligned; NULL = 0
    primary key (id),
    unique (queue_id, name) include (id)
);
create index log_catalog_dead on log_catalog (queue_id) where dead > 0;
create index log_catalog_oldest_live on log_catalog (queue_id, oldest_live_at) where oldest_live_at is not null;
create index log_catalog_oldest_txn on log_catalog (queue_id, oldest_txn_at) where oldest_txn_at is not null;
create index log_catalog_walk on log_catalog (queue_id, id) where id <> '00000000-0000-0000-0000-000000000000';

-- What the cleanup leaves of a partition, so that its id and offsets go on. The next push to its name takes the row.
create table queen.retired_partitions (
    queue_id uuid not null,
    digest bytea not null,                 -- of its name (retired_digest_v1)
    id uuid not null,
    next_offset bigint not null,
    last_created_at timestamptz not null,  -- as in log_partitions
    primary key (queue_id, digest)
);
create index retired_partitions_id on retired_partitions (id);

-- A partition that retention does not visit, because retentionKeepLast spares its oldest segment (functions/retention/README.md).
create table queen.log_spared (
    partition_id uuid not null,
    queue_id uuid not null,
    oldest_live_at timestamptz not null,        -- a copy from log_partitions
    keep_last int not null,                     -- the queue's retentionKeepLast when the partition was spared
    has_surplus boolean not null default true,  -- the keeper is to delete the messages of that segment that are not spared
    primary key (partition_id),
    foreign key (partition_id) references log_catalog(id) on delete cascade
);
create index log_spared_keep_last on log_spared (queue_id, keep_last);
create index log_spared_oldest_live on log_spared (queue_id, oldest_live_at);
create index log_spared_surplus on log_spared (partition_id) where has_surplus;

-- The keeper's count of a queue with retentionBytes (functions/retention/README.md). Read it through queue_bytes_v1.
create table queen.queue_bytes (
    queue_id uuid not null,
    generation bigint not null default 0,              -- every write raises it
    bytes bigint not null default 0,                   -- the sum of its spans
    is_complete boolean not null default false,        -- every partition has been counted once
    pass_at timestamptz not null default '-infinity',  -- when the last pass through the written partitions began
    horizon timestamptz not null default '-infinity',  -- the start of the oldest transaction that was open then
    next_write_at timestamptz,                         -- the last_write_at at which that pass goes on; NULL = it has ended
    primary key (queue_id, generation)
);

-- The size of up to 64 consecutive segments of such a queue.
create table queen.log_spans (
    queue_id uuid not null,
    partition_id uuid not null,
    base_offset bigint not null,
    end_offset bigint not null,  -- inclusive
    segments int not null,
    bytes bigint not null,
    primary key (queue_id, partition_id, end_offset)
);
create index log_spans_bytes on log_spans (queue_id, bytes);

-- A partition of such a queue that has lost messages, or whose count is unfinished. Rows may repeat.
create table queen.log_recounts (
    queue_id uuid not null,
    partition_id uuid not null
);
create index log_recounts_queue on log_recounts (queue_id);

-- Consecutive messages of one partition, compressed into one row. Offsets have no gaps, and segments go only from the low end.
-- There is no foreign key: a function that deletes a partition must delete these rows, or add it to log_deleted_partitions.
create table queen.log_segments (
    partition_id uuid not null,
    base_offset bigint not null,
    end_offset bigint not null,       -- inclusive
    created_at timestamptz not null,
    blob bytea not null,              -- the format is in app/log/segment.h
    epoch bigint not null default 0,  -- the current one when the segment was written
    source_offsets bigint[],          -- in a hidden queue, the offset of each message's original
    primary key (partition_id, base_offset)
);

-- The hashes of a segment's transaction ids, for deduplication and acks. They are purged after the dedup window.
-- There is no foreign key, as with log_segments.
create table queen.log_txns (
    partition_id uuid not null,
    base_offset bigint not null,
    end_offset bigint not null,
    created_at timestamptz not null,
    request_id uuid,        -- of the call that wrote the row, so that its retry is recognised
    hashes bytea not null,  -- 16 bytes for each message, in offset order
    primary key (partition_id, base_offset)
);

-- The hashes of segments that are being consumed after log_txns has lost them.
create table queen.log_old_txns (
    partition_id uuid not null,
    base_offset bigint not null,
    end_offset bigint not null,
    kept_at timestamptz not null default now(),  -- purged 15 minutes later, unless a live lease covers the row
    hashes bytea,                                -- as in log_txns; NULL until a worker has read the blob
    blob bytea,                                  -- a leased segment that retention has deleted
    ids_only boolean,                            -- a truncation has removed the blob's payloads
    primary key (partition_id, base_offset),
    check ((hashes is null) <> (blob is null))
);
create index log_old_txns_kept on log_old_txns (kept_at);


-- == Consumer groups and cursors ==

-- A group's subscription to a queue, written at registration.
create table queen.consumer_groups_metadata (
    queue_id uuid not null,
    consumer_group text not null,
    subscription_mode text not null,
    subscription_timestamp timestamptz not null,        -- 1970-01-01 in mode all
    created_at timestamptz not null default now(),
    conflation boolean default false,                   -- NULL = the group's first pop will choose
    epoch bigint default nextval('log_groups_id_seq'),  -- where mode new starts; NULL = subscription_timestamp decides
    by_sqs boolean,                                     -- true = an SQS receive has registered the group
    by_labels boolean,                                  -- true = labels, or a start time after a seek, have set its start, and no pop has followed
    sought_from timestamptz,                            -- a seek made it, and no pop has followed; where mode new would start
    primary key (queue_id, consumer_group),
    foreign key (queue_id) references queues(id) on delete cascade,
    check (subscription_mode = any (array['all', 'new', 'timestamp']))
);

-- A group that pops by namespace or task. Each queue that gets these labels registers it.
create table queen.label_subscriptions (
    key bytea not null,       -- label_subscription_key_v1
    tenant text not null,
    namespace text not null,  -- '' = any
    task text not null,       -- '' = any
    consumer_group text not null,
    claim jsonb,              -- the queues claim of the pop's token; NULL = all queues
    subscription_mode text not null,
    subscription_timestamp timestamptz not null,
    epoch bigint,             -- this and the two before it: as in consumer_groups_metadata
    primary key (key)
);
create index label_subscriptions_group on label_subscriptions (consumer_group);
create index label_subscriptions_labels on label_subscriptions (tenant, namespace, task);

-- A group that has a subscription or a cursor in a queue. Its row lock serialises the creation of cursors.
-- A cursor that is not made yet stands before the first segment that reaches cursors_epoch or cursors_from.
create table queen.log_groups (
    queue_id uuid not null,
    consumer_group text not null,
    id bigint not null default nextval('log_groups_id_seq'),  -- changes when the group's cursors are deleted; epochs come from the same sequence
    cursors_from timestamptz,                -- NULL = the group has only the cursors that exist
    seeding boolean not null default false,  -- some partitions may still lack a cursor that has work
    cursors_epoch bigint,
    keeps_state boolean,                     -- a stream query has stored state with one of its jobs, so it reads jobs in order
    sought_at timestamptz,                   -- its last seek, which resting partitions do not record
    crashed_at timestamptz,                  -- its last verdict on a suspect that had company (functions/suspects/README.md)
    turn_sought_at timestamptz,              -- when a suspect last looked for its turn
    turn_look_took interval,                 -- how long that look took
    turn_line_ends_at timestamptz,           -- the latest look that a waiting suspect was given
    primary key (queue_id, consumer_group),
    unique (id),
    foreign key (queue_id) references queues(id) on delete cascade
);
create trigger group_changed after delete or update of id, sought_at on log_groups for each row execute function log_wakeup_add_v1();

-- A reading queue's place in one of its sources (functions/readers/README.md).
create table queen.queue_sources (
    group_id bigint not null,                   -- log_groups.id, in the source
    reader_id uuid not null,
    source_id uuid not null,
    duplicates bigint not null default 0,       -- matches that the reader's dedup window dropped
    obstacle text,                              -- why a keeper last failed to copy (reader_obstacle_v1)
    obstacle_detail text,
    obstacle_at timestamptz,
    condition_version int not null default 0,   -- rises with each change of the condition
    is_leaving boolean not null default false,  -- the source is no longer listed, but has messages from the time when it was
    primary key (group_id),
    unique (reader_id, source_id),
    foreign key (reader_id) references queues(id) on delete cascade,
    foreign key (source_id) references queues(id) on delete cascade
);
create index queue_sources_source on queue_sources (source_id);

-- The earlier options of a reading queue, for a source's backlog (functions/readers/README.md).
create table queen.reader_rules (
    group_id bigint not null,
    until_epoch bigint not null,       -- it judges the segments below this epoch that no earlier rule judges
    copies boolean not null,           -- false = the source was not listed
    condition text,
    condition_version int not null,    -- as in queue_sources
    partition_by text,                 -- NULL = no field names the partition
    keeps_partition boolean not null,  -- as reader_keeps_partition_v1
    dedup_by text,
    primary key (group_id, until_epoch),
    foreign key (group_id) references queue_sources(group_id) on delete cascade
);

-- A queue from which a reader may hold copies, also after the intake has ended (functions/erase/README.md).
create table queen.reader_origins (
    reader_id uuid not null,
    source text not null,            -- stored name; the queue need not exist any more
    moves_named boolean not null,    -- a copy may be in a partition of another name than its message
    moves_default boolean not null,  -- the same for the messages of Default
    primary key (reader_id, source),
    foreign key (reader_id) references queues(id) on delete cascade
);
create index reader_origins_source on reader_origins (source);

-- What a reading queue has judged of a source. Read it through reader_counts_v1.
create table queen.reader_counts (
    group_id bigint not null,
    generation bigint not null,      -- every write raises it
    condition_version int not null,  -- the counts are void once that of queue_sources differs
    judged bigint not null,          -- messages
    matched bigint not null,         -- those of them that met the condition
    primary key (group_id, generation),
    foreign key (group_id) references queue_sources(group_id) on delete cascade
);

-- The source's offset of a filtered group's replay, or of a leased copy that is deleted (functions/readers/README.md).
create table queen.filter_origins (
    partition_id uuid not null,
    "offset" bigint not null,  -- in the hidden queue; below zero for a replay that has no copy
    source_offset bigint not null,
    primary key (partition_id, "offset"),
    foreign key (partition_id) references log_catalog(id) on delete cascade
);
create index filter_origins_source on filter_origins (partition_id, source_offset);

-- The cursor and lease of one group in one partition. Find it through log_cursor_v1, and change it by the rules in functions/cursor/.
-- The released_* columns describe the ack that ended the last lease, so that its repeat gets the same answer.
create table queen.log_consumers (
    partition_id uuid not null,
    consumer_group text not null default '__QUEUE_MODE__',
    committed bigint not null default -1,            -- the last acked offset
    batch_end bigint,                                -- the last offset of the lease
    worker_id text,                                  -- the lease's id
    lease_expires_at timestamptz,                    -- expiry does not change the row
    lease_acquired_at timestamptz,
    batch_retry_count int not null default 0,        -- failures that count towards retryLimit
    attempt_offset bigint,                           -- where the last delivery started
    attempt_count int not null default 0,            -- deliveries that have started there
    last_change bigint,                              -- of the last lease, release or move; tells a transaction what has changed since its pop
    total_consumed bigint not null default 0,
    released_worker text,                            -- NULL = the ack named no lease
    released_from bigint,                            -- with released_end, the offsets in which the ack was decided
    released_end bigint,
    released_signal text,                            -- NULL (completed), failed, retry, dlq or dropped
    released_offset bigint,                          -- of the message with that signal
    released_upto bigint,                            -- committed after the ack
    released_at timestamptz,                         -- claimable from this time on
    created_at timestamptz not null default now(),
    lease_conflated boolean not null default false,  -- the live or last batch was delivered by a conflating pop
    failed_offset bigint,                            -- the message that batch_retry_count was last raised for
    expiries lease_expiries,                         -- for maxDeliveries and why
    position_metadata text,                          -- the text that a transaction stored with a position
    generation bigint not null default 0,            -- rises after about 32 acks, and never falls
    last_error nack_error,                           -- of the last nack that gave a text (nack_error_v1)
    skips int8multirange,                            -- the last eight ranges that seeks and clears passed; only a search reads them
    sizing lease_sizing,                             -- set if autopilot sized the last lease (lease_sizing_v1)
    expiries_since_late_ack int,                     -- tells a slow consumer from one that crashes; NULL = no ack has come late
    epoch bigint not null default pg_sequence_last_value('log_groups_id_seq'),  -- below log_groups.id for a cursor of a removed group
    released_pauses boolean not null default true,   -- a released_at in the future is a retry pause, and no step of the clock
    handoff_from bigint,                             -- the first offset of an ack whose dead letter is not filed yet
    jobs_floor timestamptz,                          -- none of its rows in log_jobs is due earlier; NULL = it has none
    job_leases job_lease[],                          -- of a job cursor, for job_width_v1
    passed_over bigint,                              -- due rows have had their share of the new messages up to here
    yielded_at timestamptz,                          -- when a job cursor last let another partition of its queue go first
    shelved boolean,                                 -- its rows in log_work may be shelved
    consumption consumption,                         -- the last ack, where released_at does not tell it
    retry_offset bigint,                             -- of the last message that was nacked in order in a job queue
    retry_hash bytea,                                -- of its transaction id
    single_offsets int8range,                        -- these are delivered singly (transaction_isolate_v1)
    released_leased_at timestamptz,                  -- with released_head, the start and first offset of the lease of the last ack; for why_leases_v1
    released_head bigint,
    renewed_at timestamptz,                          -- the last renewal by request, which may be of an earlier lease
    completed bigint not null default 0,             -- messages that its moves have completed (functions/status/README.md)
    set_aside int8multirange,                        -- dead letters by request ahead of committed
    given_up int8multirange,                         -- the last messages that it dropped, or whose dead letters were deleted
    primary key (partition_id, consumer_group, generation)
);

-- Orders the leases, releases and moves of all cursors without a clock.
create sequence queen.log_cursor_changes;

-- What a cursor remembers of its expired leases, and of a nack that fitted several messages.
create type queen.lease_expiries as (
    head bigint,         -- the first pending offset; the two counts are about this message
    total int,           -- expired leases that held it
    alone int,           -- those that held nothing else
    single_upto bigint,  -- messages up to this offset are delivered singly; NULL = none
    exhausted boolean,   -- the head is to become a dead letter
    spans int8range[],   -- the offsets of the last expired leases that held the head, for deliveryAttempt
    reprieve reprieve    -- of the head
);

-- The deliveries that a message has got beyond maxDeliveries (functions/suspects/README.md).
create type queen.reprieve as (
    count int,
    expiries int,            -- it is judged again when it has so many
    deadline timestamptz,    -- of its wait for a turn; NULL = it does not wait
    waits_until timestamptz  -- its next look
);

-- The columns of why_cursors_v2 that why_at_work_v1 reads.
create type queen.why_cursor as (
    partition_id uuid,
    partition text,
    consumer_group text,
    lease_id text,  -- NULL unless the lease is live
    unread bigint,
    head_at timestamptz,
    active_at timestamptz,
    attempts int,
    reason text,
    room text
);

-- The error text of a nack.
create type queen.nack_error as (
    "offset" bigint,  -- of the message; the error no longer applies once the cursor passes it
    at timestamptz,
    error text
);

-- The time of a cursor's last ack (cursor_consumed_at_v1).
create type queen.consumption as (
    total bigint,  -- the time holds while the cursor has this total_consumed
    at timestamptz
);

-- What a cursor remembers of a lease that autopilot sized.
create type queen.lease_sizing as (
    leased_at timestamptz,  -- with claim, the same in all partitions of the lease
    claim int,
    head bigint,            -- its first offset
    seconds int,            -- its length
    renew_at timestamptz,   -- an ack after this time renews it
    alone_upto bigint,      -- messages up to this offset share no lease with other partitions; NULL = none
    batch_limit int         -- most messages, since a lease expired; NULL = no limit
);

-- The partitions of a lease that autopilot sized, if it has several. An ack in one renews them all.
-- The keeper deletes the row after the lease.
create table queen.lease_partitions (
    worker_id text collate "C" not null,  -- the lease's id
    consumer_group text not null,
    partition_ids uuid[] not null,
    primary key (worker_id)
);

-- The options that a group may have of its own, named as in queues.
create type queen.options_in_force as (
    lease_time int,
    retry_limit int,
    retry_mode text,
    retry_scope text,
    retry_delay int,
    retry_backoff int,
    retry_delay_max int,
    max_deliveries int,
    max_concurrency int,
    rate_limit jsonb
);

-- What a group has used of its queue's maxConcurrency and rateLimit. Read it through group_usage_v1.
create table queen.group_usage (
    queue_id uuid not null,
    consumer_group text not null,
    generation bigint not null,       -- every write raises it
    leased uuid[] not null,           -- the partitions in which the group may hold a lease
    counted_at timestamptz,           -- when those were last searched for in the work list; NULL = they are unknown
    spent_at timestamptz[] not null,  -- its recent deliveries, oldest first
    spent int[] not null,             -- the messages of each
    hand bigint not null,             -- the search of a long work list continues above this position
    round_end bigint not null,        -- and starts again after this one
    primary key (queue_id, consumer_group, generation),
    foreign key (queue_id, consumer_group) references log_groups(queue_id, consumer_group) on delete cascade
);


-- == Jobs ==

-- The last count of a queue with maxSize (functions/push/README.md). The key ends with the time, so a look-up skips the deleted counts.
create table queen.queue_sizes (
    queue_id uuid not null,
    pending bigint not null,
    pushed bigint not null,             -- the sum of the additions since the count that were deleted
    counted_at timestamptz not null,    -- when this row was written
    shared_until timestamptz not null,  -- until then it may refuse a push without a new count
    expires_at timestamptz,
    limited_at timestamptz,             -- when maxSize was turned on, while a write from before may be under way
    unseen xid8[],                      -- transactions whose additions it lacks
    unseen_from xid8,                   -- it also lacks those of this one and all later ones; NULL = the count is void
    primary key (queue_id, counted_at)
);

-- What one transaction has added to a queue with maxSize, until the queue's row of queue_sizes includes it.
create table queen.queue_additions (
    queue_id uuid not null,
    writer xid8 not null default pg_current_xact_id(),
    messages bigint,  -- at most; NULL = unknown, so the queue must be counted
    primary key (queue_id, writer)
);

-- A job, retry or replay that a group has open or has cancelled (functions/jobs/README.md).
create table queen.log_jobs (
    group_id bigint not null,             -- log_groups.id; 0 = cancelled before the queue had a group
    partition_id uuid not null,
    "offset" bigint not null,
    due_at timestamptz not null,          -- when it can be claimed, which is also the end of its lease; infinity = cancelled
    leased_at timestamptz,                -- NULL = it was not delivered, or has had a nack since
    ended_at timestamptz,                 -- of its last nack or its cancellation
    attempts int not null default 0,      -- deliveries
    failures int not null default 0,      -- nacks that count towards retryLimit
    expiries int not null default 0,      -- expired leases that held nothing else, for maxDeliveries
    renews int,                           -- the lease's length in seconds, if an ack renews the lease's other rows
    late_ack_expiries int,                -- its expiries when an ack last came too late, by which why knows a slow consumer
    alone boolean not null default true,  -- its lease holds no other job
    worker_id text collate "C",           -- the id of its last lease
    hash bytea,                           -- of its transaction id; NULL = that was purged before the row was made
    last_error text,
    created_at timestamptz,               -- of its message or that one's original; may be NULL, except in a copy
    copied_at timestamptz,                -- this and the next are set only in a copy; limits by age count from here
    blob bytea,                           -- a segment with this one message
    reason text,                          -- of a row at infinity that nobody has cancelled (functions/jobs/README.md)
    progress bytea,                       -- of its last attempt, stored like a payload
    reprieve reprieve,                    -- NULL = it has had none
    renewed_at timestamptz,               -- the last renewal by request, which may be of an earlier lease
    primary key (group_id, partition_id, "offset")
);
create index log_jobs_by_hash on log_jobs (hash) where coalesce(ended_at, copied_at) is not null or attempts <> 1 or leased_at is null;
create index log_jobs_copies on log_jobs (group_id, copied_at) where copied_at is not null;
create index log_jobs_due on log_jobs (group_id, partition_id, due_at, "offset") include (leased_at, ended_at, copied_at) where due_at is not null;
create index log_jobs_lease on log_jobs (worker_id) where leased_at is not null;

-- What a job cursor remembers of a lease that autopilot sized.
create type queen.job_lease as (
    leased_at timestamptz,
    head bigint,  -- its first offset
    jobs int,
    done boolean  -- a claim has seen that none of them runs any more
);

-- An unfinished or failed job with a flow key (functions/flows/README.md).
create table queen.flow_jobs (
    message_id uuid not null,
    key text collate "C" not null,                       -- stored name
    state text collate "C" not null,                     -- held, open, failed, replaced or cooling
    kind smallint not null,                              -- 0 = only a key, 1 = with concurrency, 2 = with after
    due_at timestamptz not null,                         -- its turn: deliver_at of its timer, or the push of a job with after
    concurrency int,                                     -- this and the next two are as pushed
    cooldown_seconds double precision,
    after text,
    queue text collate "C" not null,                     -- stored name; the queue may be gone
    timer_key text collate "C" not null,
    partition_id uuid,                                   -- this and the next are NULL until its timer fires
    "offset" bigint,
    watch text collate "C",                              -- the list in which the keeper finds it; NULL while it is a timer
    ended_at timestamptz,                                -- of a failed or cooling job
    cools_until timestamptz,                             -- it has ended, but takes a place until the step clears this
    redriven boolean,                                    -- true = SQS has moved it to a dead-letter queue, so its ack counts as a failure
    replayed_for bigint,                                 -- of a replay for one group: its log_groups.id
    check_at timestamptz,                                -- when its retry is due
    unfinished_in bigint[],                              -- once it has failed in a group: the groups that have not completed it
    deliver_at timestamptz,                              -- its own time, if due_at is a fixed turn
    turn_id uuid,                                        -- orders it instead of message_id, if it has kept the turn of another message
    job_id text collate "C",                             -- its transaction id, if timer_key is not that; a replay has that of its original
    undelayed boolean,                                   -- true = it was pushed without a time, and has not been moved
    replaced boolean,                                    -- true = a later job stands for it, so its failure does not count
    replaces uuid[],                                     -- the rows that its push has marked as replaced
    replay_partition_id uuid,                            -- this and the next two are of the dead letter that a replay repeats
    replay_offset bigint,
    replay_created_at timestamptz,
    listed_at timestamptz not null default '-infinity',  -- when it was fired or last settled, which orders a key's resting rows
    replays jsonb,                                       -- by log_groups.id, when each replay began that was open when it was last settled
    rewound_from text,                                   -- of a job that a move of the cursor has brought back: completed or failed
    primary key (message_id)
);
create index flow_jobs_failed on flow_jobs (key, ended_at) where state = 'failed' and ended_at is not null;
create index flow_jobs_failed_by_id on flow_jobs (hashtextextended((key || queue) || coalesce(job_id, timer_key), 0::bigint)) where state = 'failed';
create index flow_jobs_failures on flow_jobs (uuid_hash(message_id)) where watch = 'failed';
create index flow_jobs_final on flow_jobs (queue, key) where state = 'held' and after = 'completed';
create index flow_jobs_held_keys on flow_jobs (queue, key, kind, due_at) where state = 'held' and kind > 0;
create index flow_jobs_listed on flow_jobs (watch, partition_id, "offset") where watch <> 'failed';
create index flow_jobs_offset on flow_jobs (partition_id, "offset") where "offset" is not null;
create index flow_jobs_replays on flow_jobs (replayed_for, replay_offset) where replayed_for is not null and partition_id is null;
create index flow_jobs_resting on flow_jobs (key, listed_at) where watch = 'rest';
create index flow_jobs_turns on flow_jobs (key, state, kind, due_at, coalesce(turn_id, message_id)) include (turn_id, message_id, deliver_at) where key is not null;
create trigger flow_job_changed after insert or delete or update on flow_jobs for each row execute function flow_job_changed_v1();

-- The flow of a stored job that has no row in flow_jobs any more, in case a cursor moves back to it.
create table queen.flow_history (
    partition_id uuid not null,
    "offset" bigint not null,
    key text collate "C" not null,  -- without its tenant. The other columns are those of flow_jobs.
    job_id text collate "C" not null,
    kind smallint not null,
    concurrency int,
    cooldown_seconds double precision,
    after text,
    due_at timestamptz not null,
    turn_id uuid not null,
    primary key (partition_id, "offset")
);

-- The offsets that seeks have skipped for a group, in a partition with flows. It is written under the cursor's lock.
create table queen.flow_skips (
    group_id bigint not null,
    partition_id uuid not null,
    offsets int8multirange not null,
    primary key (group_id, partition_id),
    foreign key (group_id) references log_groups(id) on delete cascade
);

-- A wake-up: a key whose held jobs the step must look at, from this time on.
create table queen.flow_agenda (
    queue text collate "C" not null,  -- whose turn it waits for; '' = it only deletes an idle key
    due_at timestamptz not null,
    id uuid not null,
    key text collate "C" not null,
    message_id uuid,                  -- a job to settle first
    primary key (queue, due_at, id)
);

-- A row of flow_jobs that has entered a list, until the step has noted it in flow_lists.
create table queen.flow_arrivals (
    written_by xid8 not null default pg_current_xact_id(),
    written_at timestamptz not null default clock_timestamp(),  -- keeps the index in the order of the table
    id uuid not null default gen_random_uuid(),
    watch text collate "C" not null,
    partition_id uuid,
    numbers int8range not null,
    primary key (written_by, written_at, id)
);

-- A change of a row of flow_jobs, until the step has counted it in flow_keys.
create table queen.flow_changes (
    written_by xid8 not null default pg_current_xact_id(),
    written_at timestamptz not null default clock_timestamp(),  -- keeps the index in the order of the table
    id uuid not null default gen_random_uuid(),
    key text collate "C" not null,
    open int not null default 0,  -- this and the next three are added to the key's counts
    cooling int not null default 0,
    resting int not null default 0,
    delayed int not null default 0,
    held_kind smallint,           -- its kind, if it is held. The next three can lower the key's floors.
    due_at timestamptz,
    message_id uuid,              -- or the turn_id of a held job
    rests_since timestamptz,
    check_at timestamptz,         -- when the job must be settled
    queue text collate "C",
    ended_quickly boolean,        -- true = it has freed its place within about one usual step of its fire
    primary key (written_by, written_at, id)
);

-- A key's counts and floors. Read it through flow_key_v1.
create table queen.flow_keys (
    key text collate "C" not null,
    written_at timestamptz not null,  -- rises with every write
    open bigint not null,
    cooling bigint not null,          -- rows with cools_until
    resting bigint not null,          -- open rows in the list `rest`
    delayed bigint not null,          -- held rows of kind 0
    limited_due_at timestamptz,       -- this and the next: its first held job with concurrency; NULL = none
    limited_id uuid,
    final_due_at timestamptz,         -- this and the next: its first held job with after
    final_id uuid,
    rests_since timestamptz,          -- the lowest listed_at of its resting rows
    primary key (key, written_at)
);

-- A list of flow_jobs that the step reads in pages. Read them through flow_lists_v1.
create table queen.flow_lists (
    name text collate "C" not null,   -- watch and partition_id
    written_at timestamptz not null,  -- rises with every write
    served_at timestamptz not null,   -- its last turn, if lists had to take turns
    watch text collate "C" not null,
    partition_id uuid,                -- NULL in the list `failed`
    numbers int8multirange not null,  -- include those of all its rows
    resume_from bigint,               -- where the next page starts; NULL = at the beginning
    changes int not null,             -- that the last page has found
    primary key (name, written_at)
);

-- A queue's part of flow_agenda. Read them through flow_queues_v1.
create table queen.flow_queues (
    queue text collate "C" not null,
    written_at timestamptz not null,  -- rises with every write
    served_at timestamptz not null,   -- its last turn
    due_at timestamptz,               -- this and the next: none of its wake-ups is earlier; NULL = it has none
    id uuid,                          -- NULL = the lowest
    primary key (queue, written_at)
);

-- The job that each uniqueKey last stored. The key is taken for as long as that job has not started.
create table queen.job_keys (
    digest bytea not null,
    queue text not null,
    hash bytea not null,
    txn bytea not null,
    message_id uuid not null,
    claimed_at timestamptz not null,
    due_at timestamptz not null,
    check_at timestamptz not null,
    kept_for bytea,             -- the digest of the key, in the row of a job that has lost it to one with another time
    awaited_since timestamptz,  -- since when pushes wait for a job that is not stored; NULL = claimed_at, -infinity = the claim is given up
    kept_due_at timestamptz,    -- due_at of such a kept row. That column has no index, so that claims get heap-only updates
    generation bigint not null default 9223372036854775807,  -- functions/log/README.md
    primary key (digest, generation)
);
create index job_keys_check on job_keys (check_at);
create index job_keys_kept on job_keys (kept_for, kept_due_at) where kept_for is not null;


-- == The work list ==

-- The cursors that may have work, and the partitions whose figures may differ from log_catalog. Rows may repeat.
create table queen.log_work (
    queue_id uuid not null,
    group_id bigint not null,        -- log_groups.id; 0 = the partition itself
    "position" bigint not null default nextval('log_work_position_seq'),
    partition_id uuid not null,
    dead bigint not null default 0,  -- dead letters added or removed since log_catalog counted them
    shelved_until timestamptz not null default '-infinity',  -- searches skip the row until then
    primary key (queue_id, group_id, "position")
);
create index log_work_partition on log_work (partition_id);
create index log_work_position on log_work ("position") where "position" > 0;
create index log_work_shelf on log_work (group_id, shelved_until, "position") where group_id > 0 and shelved_until <= 'infinity';

-- One row for each recent change, other than a push, that may have made messages ready (log_recent_changes_v1):
-- a write to a queue's row, a seek or removal of a group, a stopping worker's heartbeat, or a call of log_work_add_v1.
create table queen.log_wakeups (
    queue_id uuid not null,              -- or the first 16 bytes of the key of a worker that stops
    group_id bigint not null default 0,  -- log_groups.id; 0 or a removed group = all groups; -1 = that worker
    changed_at timestamptz not null default clock_timestamp()
);
create index log_wakeups_time on log_wakeups (changed_at);

-- One row: how far log_sweep_v1 has come in log_work.
create table queen.log_sweeps (
    generation bigint not null,
    floor bigint not null,  -- no row of log_work has a lower position, or will have one
    hand bigint not null,   -- the round continues above this position; 0 = a new round begins
    upto bigint not null,   -- the round ends with this position
    primary key (generation)
);

-- The sum of log_share_v1 over log_catalog, so that a report need not read the partitions at rest.
create table queen.log_totals (
    queue_id uuid not null,
    group_id bigint not null,       -- sums the partitions in which this group has a cursor; 0 = all
    generation bigint not null,     -- a change replaces the row by one of the next generation
    partitions bigint not null,
    filled bigint not null,         -- partitions that hold messages
    total bigint not null,
    pushed bigint not null,
    consumed bigint not null,
    dead bigint not null,
    settled bigint not null,        -- messages that are not dead letters
    unread bigint not null,         -- messages in partitions without any cursor
    unread_filled bigint not null,  -- such partitions that hold messages
    has_consumed boolean not null,  -- of the group's cursors; this and active_at never fall
    active_at timestamptz,
    primary key (queue_id, group_id, generation)
);

-- How far the seeding of a new group, or the cleanup of a queue, has come. Both visit the partitions in the order of their ids.
create table queen.log_walks (
    queue_id uuid not null,
    group_id bigint not null,                           -- the group that is seeded; 0 = the cleanup
    next_id uuid default '00000000-0000-0000-0000-000000000000',  -- NULL = past the last partition
    passed bigint not null default 0,                   -- partitions before next_id
    below bigint not null default 9223372036854775807,  -- seeding reads the queue's work list from this position down; 0 = done
    awaited text[],                                     -- transactions that may not know the seeded group
    began_at timestamptz not null default statement_timestamp(),  -- identifies the statement that registered it
    late_groups text[] not null default '{}',           -- groups removed during this round of the cleanup, which need the next
    late_clear boolean not null default false,          -- the same for a clear
    primary key (queue_id, group_id),
    foreign key (queue_id) references queues(id) on delete cascade
);


-- == Transactions and the outbox ==

-- The outcome of a transaction or of a push under maxSize, from which its retry is answered.
create table queen.request_outcomes (
    request_id uuid not null,
    outcome jsonb not null,
    created_at timestamptz not null default now(),
    primary key (request_id)
);
create index request_outcomes_created on request_outcomes (created_at);

-- Lets the acks and transactions of one batch arrive in any order. If message 3 is acked first, the cursor passes 1 and 2,
-- and the ack stores that range here. An ack that names all its messages stores nothing.
create table queen.log_passed_ranges (
    partition_id uuid not null,
    consumer_group text not null,
    worker_id text not null,  -- the lease that delivered them
    first_offset bigint not null,
    last_offset bigint not null,
    named bytea not null,     -- the ack's own hashes, or keys (ack_key_v1) where it gave offsets; 16 bytes each
    lease_expires_at timestamptz not null,
    lease_offsets int8range,  -- of the whole batch; NULL = not recorded
    primary key (worker_id, partition_id, consumer_group, first_offset)
);
create index log_passed_ranges_expiry on log_passed_ranges (lease_expires_at);

-- Messages that the cursor has passed without their own ack. A transaction under the same lease makes these rows
-- from log_passed_ranges, and may ack each message once.
create table queen.log_passed (
    partition_id uuid not null,
    consumer_group text not null,
    worker_id text not null,  -- the lease that delivered them
    hashes bytea[] not null,
    lease_expires_at timestamptz not null,
    offsets bigint[],         -- aligned with hashes; NULL = not recorded
    lease_offsets int8range,  -- of the whole batch; NULL = not recorded
    primary key (worker_id, partition_id, consumer_group)
);
create index log_passed_expiry on log_passed (lease_expires_at);

-- Committed messages of queen.push that no keeper has moved into the log yet.
create table queen.outbox (
    id bigint not null default nextval('outbox_id_seq'),  -- the order of delivery; a trigger draws it again at the commit
    message_id uuid not null,
    queue text not null,                                  -- stored name
    partition text not null,
    transaction_id text not null,
    payload text not null,                                -- JSON, then the text of outbox_trailer_v1
    pushed_at timestamptz not null default statement_timestamp(),
    pushed_by xid8 default pg_current_xact_id(),          -- the transaction that pushed the row
    deliver_at timestamptz,                               -- NULL = no delay; otherwise the row becomes a timer
    unique_key text,
    undelayed boolean,                                    -- true = it has a unique key or a flow, and was given no time
    original_held boolean,                                -- a consumer held the message with this id at the push
    flow jsonb,                                           -- of outbox_flow_v1
    job_queue boolean,                                    -- true = a missing queue is to be created as a job queue
    primary key (id)
);
create index outbox_by_id on outbox (queue collate "C", transaction_id collate "C");
create index outbox_flow on outbox ((flow ->> 'key') collate "C", id) where flow is not null;
create index outbox_pushed_by on outbox (pushed_by) where pushed_by is not null;
create constraint trigger outbox_renumber after insert on outbox deferrable initially deferred for each row execute function outbox_renumber();


-- == Dead letters and traces ==

-- A dead letter, with a copy of its message. Each filter of the listing has an index in the listing's order.
create table queen.log_dlq (
    id uuid not null default gen_random_uuid(),
    partition_id uuid not null,
    consumer_group text not null,
    "offset" bigint not null,
    message_id uuid,                     -- NULL, like payload, if the message could not be read
    transaction_id bytea,
    payload bytea,
    error text not null,
    retry_count int not null default 0,  -- failures before it was filed
    created_at timestamptz,              -- of the message
    failed_at timestamptz not null default now(),
    queue_id uuid not null,
    sort_id uuid not null generated always as (id) stored,  -- stands for id in the indexes, so that no plan looks up an id in one of them
    reason text collate "C" not null,    -- the first line of the error (dlq_reason_set_v1)
    attempts int,                        -- deliveries; NULL = one more than retry_count
    lease_id text,                       -- whose nack has made this job dead; '' = nobody's. NULL = no lease had expired, so no late ack counts
    rewound_for bigint,                  -- log_groups.id of the group that will get this job again (functions/jobs/README.md)
    primary key (id)
);
create index log_dlq_address on log_dlq (partition_id, sha256(transaction_id));
create index log_dlq_failed on log_dlq (failed_at desc);
create index log_dlq_group on log_dlq (consumer_group, queue_id, failed_at desc, sort_id);
create index log_dlq_offset on log_dlq (partition_id, "offset");
create index log_dlq_partition on log_dlq (partition_id, failed_at desc, sort_id);
create index log_dlq_queue on log_dlq (queue_id, failed_at desc, sort_id) include (reason);
create index log_dlq_reason on log_dlq (reason, queue_id, failed_at desc, sort_id);
create index log_dlq_replayable on log_dlq (queue_id, partition_id, "offset", failed_at, consumer_group, reason) where payload is not null;
create index log_dlq_rewound on log_dlq (rewound_for, partition_id, "offset") where rewound_for is not null;
create index log_dlq_unreadable on log_dlq (queue_id, "offset") where payload is null;
create trigger log_dlq_deleted after delete on log_dlq referencing old table as changed for each statement execute function log_dlq_changed_v1();
create trigger log_dlq_inserted after insert on log_dlq referencing new table as changed for each statement execute function log_dlq_changed_v1();
create trigger log_dlq_set_queue before insert on log_dlq for each row when (new.queue_id is null) execute function log_dlq_set_queue();
create trigger log_dlq_set_reason before insert on log_dlq for each row when (new.reason is null) execute function dlq_reason_set_v1();

-- A message that a replay appended to the partition in which it had failed. Only later replays in that partition purge these rows.
create table queen.dlq_copies (
    partition_id uuid not null,
    "offset" bigint not null,
    origin bigint not null,   -- the offset of the original, also for a copy of a copy
    letter_id uuid not null,  -- the copy's transaction id is dlq:<letter_id>
    message_id uuid not null,
    primary key (partition_id, "offset"),
    foreign key (partition_id) references log_catalog(id) on delete cascade
);
create index dlq_copies_origin on dlq_copies (origin, partition_id, "offset");

-- A dead letter of another group that a replay removed, so that a request to replay it still succeeds.
create table queen.dlq_receipts (
    id uuid not null,  -- of the dead letter
    partition_id uuid not null,
    copy_offset bigint not null,
    consumer_group text not null,
    transaction_id bytea,
    primary key (id),
    foreign key (partition_id, copy_offset) references dlq_copies(partition_id, "offset") on delete cascade
);
create index dlq_receipts_address on dlq_receipts (sha256(transaction_id), partition_id);
create index dlq_receipts_copy on dlq_receipts (partition_id, copy_offset);

-- An event that a consumer recorded about a message. The message need not exist.
create table queen.message_traces (
    id uuid not null,
    partition_id uuid not null,
    transaction_id bytea not null,
    consumer_group text not null,
    event_type text not null,
    data text not null,  -- JSON as it was sent
    worker_id text,
    created_at timestamptz not null,
    tenant uuid not null default '00000000-0000-0000-0000-000000000001',  -- a trace can outlast its partition
    primary key (id)
);
create index message_traces_address on message_traces (partition_id, sha256(transaction_id), created_at);
create index message_traces_created on message_traces (created_at);

-- The names under which a trace is found.
create table queen.message_trace_names (
    trace_name text collate "C" not null,
    created_at timestamptz not null,  -- of the trace
    trace_id uuid not null,
    primary key (trace_name, created_at, trace_id),
    foreign key (trace_id) references message_traces(id) on delete cascade
);
create index message_trace_names_trace on message_trace_names (trace_id);


-- == Timers and schedules ==

-- A message that is due later. It is ready to be stored, so firing needs only SQL.
create table queen.log_timers (
    queue text collate "C" not null,               -- stored name; the queue need not exist yet
    timer_key text collate "C" not null,
    partition text not null,
    deliver_at timestamptz not null,
    visible_at timestamptz not null,               -- deliver_at, or later after a failure to fire; infinity = its flow must release it
    txn bytea not null,                            -- the transaction id
    message_id uuid not null,
    hash bytea not null,                           -- of the transaction id, 16 bytes
    blob bytea not null,                           -- a segment with this one message
    attempts int not null default 0,               -- failures to fire
    last_error text,
    created_at timestamptz not null,
    updated_at timestamptz not null,
    push_digest bytea,                             -- if a push with a delay made it: the key of the receipt that its fire leaves
    undelayed boolean,                             -- true = a unique job without a time, whose fire leaves no receipt
    in_flow boolean,                               -- true = it has a row in flow_jobs
    reopens boolean,                               -- true = a replay for one group, whose fire stores no message (timers_reopen_v1)
    written_by xid8 default pg_current_xact_id(),  -- who made it or last moved it up (functions/bookmarks/README.md)
    is_job boolean,                                -- true = it was made for a job queue
    owner text,                                    -- who may replace it with the role write-only (app/worker/timers/timer_owner.h)
    postpones boolean,                             -- true = a push that postpones a delivered message (functions/timers/README.md)
    primary key (queue, timer_key)
);
create index log_timers_by_id on log_timers (queue, hash, partition) where push_digest is not null;
create index log_timers_due on log_timers (visible_at, updated_at, message_id);
create index log_timers_held on log_timers (queue, deliver_at, message_id) where not isfinite(visible_at);
create index log_timers_queue_due on log_timers (queue, visible_at, updated_at, message_id) where visible_at is not null;
create index log_timers_scheduled on log_timers (queue, deliver_at, message_id) where deliver_at is not null;
create index log_timers_written on log_timers (written_by, visible_at) where written_by is not null;
create trigger log_timers_copied before insert on log_timers for each row when (new.written_by <> pg_current_xact_id()) execute function writer_note();
create trigger log_timers_moved_up before update on log_timers for each row when ((row(new.visible_at, new.updated_at, new.message_id) < row(old.visible_at, old.updated_at, old.message_id))) execute function writer_note();

-- An ended attempt of a job, or the end of one whose row is deleted (functions/job_history/README.md).
create table queen.job_attempts (
    group_id bigint not null,
    "offset" bigint not null,
    seq bigint not null default nextval('job_attempts_seq'),
    started_at timestamptz,  -- NULL = it was acked without a lease
    ended_at timestamptz not null,
    attempts int not null,   -- this and the next are those of its row of log_jobs, before the ack
    failures int not null,
    hash bytea,              -- of job_attempt_hash_v1
    outcome text not null,
    error text,
    payload bytea,           -- the result; empty = it was dropped
    created_at timestamptz,  -- this and the next two are those of its row; NULL = 0.6.0 wrote it
    copied_at timestamptz,
    reason text,
    primary key (group_id, "offset", seq)
);
create index job_attempts_hash on job_attempts (hash) where hash is not null;

-- A handler has committed its writes for this job (functions/receipts/README.md).
create table queen.job_receipts (
    partition_id uuid not null,
    "offset" bigint not null,
    created_at timestamptz not null,
    check_at timestamptz not null,  -- when the keeper next looks whether its job can still run
    digest bytea not null,          -- of the group and the transaction id
    primary key (partition_id, "offset", digest)
);
create index job_receipts_due on job_receipts (check_at);

-- Orders the attempts of a job.
create sequence queen.job_attempts_seq;

-- A scheduled job that was cancelled. Only the job routes read it.
create table queen.cancelled_timers (
    queue_id uuid not null,
    message_id uuid not null,
    hash bytea not null,  -- this and the next three columns are those of the timer
    partition text not null,
    blob bytea not null,
    created_at timestamptz not null,
    cancelled_at timestamptz not null,
    kept_until timestamptz not null,
    primary key (queue_id, message_id),
    foreign key (queue_id) references queues(id) on delete cascade
);
create index cancelled_timers_expiry on cancelled_timers (kept_until);
create index cancelled_timers_hash on cancelled_timers (hash);
create index cancelled_timers_partition on cancelled_timers (hashtextextended(queue_id::text || partition, 0::bigint));

-- A delayed push that was delivered, so that a repeat is a duplicate. Rows of a deleted queue are out of reach, and expire.
create table queen.push_receipts (
    queue_id uuid not null,
    digest bytea not null,  -- of the partition and the timer's key (push_digest_v1)
    message_id uuid not null,
    delivered_at timestamptz not null,
    kept_until timestamptz not null,
    undelayed_hash bytea,   -- the id's hash, if push_unique was given no time
    partition_hash bigint,  -- by which an erase finds the row (partition_hash_v1); NULL = 1.0.0 or an earlier release wrote it
    hash bytea,             -- the id's hash, by which queen.push finds the message
    postponed boolean,      -- true = the push was a postponement
    primary key (queue_id, digest)
);
create index push_receipts_expiry on push_receipts (kept_until);

-- A message that recurs. schedules_fire_v1 advances the row in the transaction that stores the tick,
-- if the row is still the version that the keeper read.
create table queen.schedules (
    queue text collate "C" not null,               -- stored name
    key text collate "C" not null,
    cron text,
    timezone text,
    every_seconds int,
    partition text not null,
    payload bytea not null,                        -- as in a segment: perhaps encrypted, and with its attributes
    next_at timestamptz not null,                  -- the oldest tick that is not pushed yet
    last_tick_at timestamptz,
    attempts int not null default 0,               -- failures to push that tick
    last_error text,
    retry_at timestamptz,
    awaits_key boolean not null default false,     -- a keeper without the encryption key put it off; one with the key need not wait
    visible_at timestamptz not null generated always as (greatest(next_at, retry_at)) stored,
    created_at timestamptz not null default clock_timestamp(),
    updated_at timestamptz not null default clock_timestamp(),
    paused boolean not null default false,         -- no keeper finds it, because its retry_at is infinity
    skips_overlap boolean not null default false,
    last_job_id uuid,                              -- of the last tick that was pushed
    skipped bigint not null default 0,
    skipped_at timestamptz,
    skip_reason text,
    written_by xid8 default pg_current_xact_id(),  -- who made it or last moved it up (functions/bookmarks/README.md)
    generation bigint not null default 9223372036854775807,  -- functions/log/README.md
    digest text,                                   -- schedule_digest_v1 from before the payload was encrypted anew
    primary key (queue, key, generation),
    check ((cron is null) = (timezone is null) and (cron is null) <> (every_seconds is null) and every_seconds > 0),
    check (not paused or not retry_at is distinct from 'infinity')
);
create index schedules_awaiting_key on schedules (next_at) where awaits_key;
create index schedules_next on schedules (queue, next_at) where isfinite(next_at);
create index schedules_partition on schedules (hashtextextended(queue || partition, 0::bigint));
create index schedules_skipping on schedules (last_tick_at) where skipped_at > last_tick_at and not paused;
create index schedules_visible on schedules (visible_at);
create index schedules_written on schedules (written_by, visible_at) where written_by is not null;
create trigger schedules_moved_up before update on schedules for each row when (greatest(new.next_at, new.retry_at) < old.visible_at) execute function writer_note();

-- A worker that has sent definitions. It does so before its first heartbeat.
create table queen.defining_workers (
    key bytea not null,            -- as in workers
    tenant text not null,
    queues text[] not null,        -- stored names
    started_at timestamptz not null,
    sent_at timestamptz not null,  -- its latest definitions
    primary key (key)
);
create index defining_workers_start on defining_workers (tenant, started_at);

-- A queue's last definition (functions/definitions/README.md).
create table queen.queue_definitions (
    queue_id uuid not null,
    options jsonb,                                 -- NULL = none were applied, because the queue is protected or read in order
    schedules jsonb not null default '{}'::jsonb,  -- schedule_digest_v1 by key
    worker bytea,                                  -- its key in defining_workers; NULL = the request named none
    started_at timestamptz,                        -- of that worker, or else the time of the request; NULL = a first use
    primary key (queue_id),
    foreign key (queue_id) references queues(id) on delete cascade
);

-- A schedule of a definition: the arguments of schedule_put_v1, with '' or 0 for the timing that it lacks.
create type queen.defined_schedule as (
    queue text,
    key text,
    cron text,
    timezone text,
    every_seconds int,
    partition text,
    payload bytea,
    first_at timestamptz,
    skips_overlap boolean,
    matched_at timestamptz  -- updated_at of the stored schedule, if the caller found that it is the same
);


-- == Keys and locks ==

-- A key with its value, or a permit of a lock. Find it through kv_row_v1.
-- The renewed_* columns let a lock's renewal be repeated, and count only while version equals renewed_to.
create table queen.kv (
    namespace text collate "C" not null,
    key text collate "C" not null,           -- 1 to 512 bytes
    value text not null,                     -- JSON as it was sent; jsonb would change numbers and escapes
    version bigint not null,                 -- from kv_version_seq; a permit's token
    expires_at timestamptz,                  -- NULL = never
    created_at timestamptz not null,
    updated_at timestamptz not null,
    renewed_from bigint,                     -- the token before the last renewal
    renewed_to bigint,                       -- the token after it
    generation bigint not null default 9223372036854775807,  -- every key starts in the same one, so that two inserts conflict
    rewrites smallint not null default 0,    -- writes in this generation
    deleted boolean not null default false,  -- a tombstone, which is swept at expires_at
    renewed_via bigint[],                    -- the tokens that repeats of the renewal have replaced
    primary key (namespace, key, generation)
);
create index kv_expires on kv (expires_at) where expires_at is not null;

-- The versions of all keys. A writer draws one while it holds the key.
create sequence queen.kv_version_seq;


-- == The SQS endpoint ==

-- A deduplication id that a FIFO queue has seen, and its message. A trigger deletes the keys of a deleted queue.
create table queen.sqs_keys (
    queue_id uuid not null,
    digest bytea not null,   -- SHA-256 of the id, with the message group if that is its scope
    message_id uuid not null,
    expires_at timestamptz not null,
    created_at timestamptz,  -- this and the next give the SequenceNumber; they are set before the commit
    "offset" bigint,
    partition_hash bigint,   -- as in push_receipts
    primary key (queue_id, digest)
);
create index sqs_keys_expiry on sqs_keys (expires_at);


-- == Streams ==

-- A registered stream query.
create table queen.stream_queries (
    id uuid not null default gen_random_uuid(),
    name text not null,
    source_queue text not null,
    sink_queue text,
    config_hash text not null,  -- of its operators; other operators need other state
    created_at timestamptz not null default now(),
    updated_at timestamptz not null default now(),
    primary key (id),
    unique (name)
);

-- The state of a query in one source partition. There is no foreign key: a function that deletes a partition deletes these rows.
create table queen.stream_state (
    query_id uuid not null,
    partition_id uuid not null,
    key text collate "C" not null,  -- at most 2,048 bytes
    value text not null,            -- JSON as it was sent
    window_end double precision,    -- the number value.windowEnd, if there is one
    updated_at timestamptz not null,
    primary key (query_id, partition_id, key)
);
create index stream_state_window_end on stream_state (query_id, partition_id, window_end) where window_end is not null;

-- The last cycle of a query in one partition, from which its retry is answered. The row lock serialises the cycles.
create table queen.stream_cycles (
    query_id uuid not null,
    partition_id uuid not null,
    request_id uuid not null,
    ack_count int,                   -- NULL = the cycle had no ack
    lease_released boolean not null,
    base_offsets bigint[] not null,  -- of the segments that it stored, in order
    sink_ids uuid[] not null,        -- their partitions
    primary key (query_id, partition_id)
);
create index stream_cycles_partition on stream_cycles (partition_id);


-- == The feed ==

-- A tenant that has called the feed (functions/feed/README.md).
create table queen.feeds (
    tenant uuid not null,
    primary key (tenant)
);

-- How far a feed is numbered. Read it through feed_state_v1.
create table queen.feed_states (
    tenant uuid not null,
    generation bigint not null default 0,        -- every write raises it
    last_position bigint not null default 0,
    resolved_at timestamptz not null default '1970-01-01 00:00:00+00',  -- later positions get later times
    stepped_at timestamptz not null default '-infinity',
    written_from timestamptz not null,           -- the next step searches the writes from this time on
    writers jsonb not null default '{}'::jsonb,  -- the same for each writer that was open, by its key in feed_writers_v1
    walk_queue_id uuid,                          -- with the next column, where the walk goes on; NULL = there is none
    walk_partition_id uuid,
    backlog_from timestamptz,                    -- no head_at of its backlog is lower; NULL = that is empty
    server jsonb,                                -- feed_server_v1 at the last step
    cuts_from xid8,                              -- no row of feed_cuts has a lower writer; NULL = unknown
    primary key (tenant, generation)
);

-- Positions that a feed has skipped, because lost commits may have given them.
create table queen.feed_gaps (
    tenant uuid not null,
    before_position bigint not null,
    after_position bigint not null,  -- 0 = the feed begins with this gap
    after_ts timestamptz not null,   -- resolved_at before the gap
    primary key (tenant, before_position)
);

-- A segment's position in a feed.
create table queen.feed_entries (
    tenant uuid not null,
    "position" bigint not null,
    ts timestamptz not null,  -- of the position
    queue_id uuid not null,
    partition_id uuid not null,
    end_offset bigint not null,
    place int not null,       -- orders the segments of a position
    primary key (tenant, "position", place)
);
create unique index feed_entries_segment on feed_entries (partition_id, end_offset);

-- A partition with segments that a step has left without a position.
create table queen.feed_backlog (
    partition_id uuid not null,
    tenant uuid not null,
    head_at timestamptz not null,  -- none of them is older
    primary key (partition_id)
);
create index feed_backlog_order on feed_backlog (tenant, head_at);

-- Deleted messages whose entries the keeper has yet to delete. Rows may repeat.
create table queen.feed_cuts (
    tenant uuid not null,
    partition_id uuid,  -- NULL, like both offsets = the whole queue
    before_offset bigint,
    from_offset bigint,
    queue text,         -- its plain name
    namespace text,
    writer xid8         -- the deleting transaction; NULL = feed_losses has the cut, or does not need it
);
create index feed_cuts_writer on feed_cuts (tenant, writer);

-- The range of positions in which a queue has lost messages. The key ends with the tenant, so that a page searches by position.
create table queen.feed_losses (
    tenant uuid not null,
    queue text not null,           -- its plain name; '' = any queue
    namespace text not null,
    first_position bigint not null,
    last_position bigint not null,
    last_ts timestamptz not null,  -- no lost message has a later one
    primary key (queue, namespace, tenant)
);
create index feed_losses_order on feed_losses (tenant, last_position);

-- A segment that is about to be numbered.
create type queen.feed_segment as (
    queue_id uuid,
    partition_id uuid,
    base_offset bigint,
    end_offset bigint,
    created_at timestamptz,
    bytes bigint  -- uncompressed, about
);

-- What a read selects. A member that is NULL admits all.
create type queen.feed_filter as (
    queues text[],  -- patterns for `like`, as is shard_queues
    namespace text,
    partitions text[],
    since timestamptz,
    shard_count int,
    shard_index int,
    shard_queues text[]
);


-- == Ephemeral queues ==

-- The options of a declared queue. A crash or failover empties the other tables of this subject.
create table queen.ephemeral_declarations (
    name text collate "C" not null,
    options jsonb not null,  -- only those that were set
    primary key (name)
);

-- An ephemeral queue and its counters. The lock on this row covers its rows in the next three tables.
create unlogged table queen.ephemeral_queues (
    id uuid not null default gen_random_uuid(),  -- part of every message id; new after a reset or crash
    name text collate "C" not null,
    last_seq bigint not null default 0,
    length bigint not null default 0,            -- messages stored
    bytes bigint not null default 0,
    dropped_bounds bigint not null default 0,    -- this and the next two count dropped messages by cause
    dropped_ttl bigint not null default 0,
    dropped_retry bigint not null default 0,
    used_at timestamptz not null default now(),
    primary key (id),
    unique (name)
);

-- A message of an ephemeral queue.
create unlogged table queen.ephemeral_messages (
    queue_id uuid not null,
    seq bigint not null,
    partition text collate "C" not null,
    bytes int not null,  -- of the payload before encryption
    created_at timestamptz not null,
    payload bytea not null,
    primary key (queue_id, seq),
    foreign key (queue_id) references ephemeral_queues(id) on delete cascade
);
create index ephemeral_messages_partition on ephemeral_messages (queue_id, partition, seq) where partition is not null;

-- A group's subscription to one partition or to all. The group has received a message if either cursor has reached it.
create unlogged table queen.ephemeral_cursors (
    queue_id uuid not null,
    partition text collate "C" not null,  -- '' = all
    consumer_group text collate "C" not null,
    delivered bigint not null default 0,  -- the seq that the cursor has reached
    skipped bigint not null default 0,    -- messages dropped before the group received them
    used_at timestamptz not null default now(),
    primary key (queue_id, partition, consumer_group),
    foreign key (queue_id) references ephemeral_queues(id) on delete cascade
);

-- A message that a group has received and not completed.
create unlogged table queen.ephemeral_leases (
    queue_id uuid not null,
    seq bigint not null,
    consumer_group text collate "C" not null,
    attempts int not null,            -- deliveries before the latest one
    expires_at timestamptz not null,  -- in the past = due for redelivery
    primary key (queue_id, seq, consumer_group),
    foreign key (queue_id, seq) references ephemeral_messages(queue_id, seq) on delete cascade
);
create index ephemeral_leases_due on ephemeral_leases (queue_id, consumer_group, expires_at) where expires_at is not null;


-- == Deletions under way ==

-- A deleted queue whose partitions the keeper has yet to delete.
create table queen.log_deleted_queues (
    queue_id uuid not null,
    name text,            -- stored name; NULL = 1.0.0 or an earlier release deleted it
    feed_namespace text,  -- its namespace; NULL = it was hidden from the feed, or 2.0.0 or older deleted it
    primary key (queue_id)
);

-- A deleted partition whose segments and hashes the keeper has yet to delete.
create table queen.log_deleted_partitions (
    partition_id uuid not null,
    deleted_at timestamptz not null default clock_timestamp(),
    primary key (partition_id)
);

-- A deleted partition that had traces, or that was erased (functions/erase/README.md). The row goes with the traces of its age.
create table queen.dropped_partitions (
    id uuid not null,
    tenant uuid not null,
    digest bytea,             -- of its queue and name (dropped_partition_digest_v1); NULL = an erase has finished
    erased boolean not null,  -- it takes no more traces
    dropped_at timestamptz not null default clock_timestamp(),
    primary key (id)
);
create index dropped_partitions_digest on dropped_partitions (digest) where digest is not null;
create index dropped_partitions_time on dropped_partitions (dropped_at);

-- Who deleted a large queue. The row stays until the keeper has written the audit line.
create table queen.queue_deletions (
    queue_id uuid not null,
    queue text not null,                 -- stored name
    subject bytea not null,
    address bytea not null,
    request_id bytea not null,
    messages bigint not null default 0,  -- counted so far
    primary key (queue_id)
);


-- == Metrics ==

-- What one instance did in a minute. Zeros are left out.
create table queen.metrics_minute (
    minute timestamptz not null,
    host text not null,
    instance text not null,   -- its run directory
    seconds real not null,    -- that the row covers
    counters jsonb not null,  -- their increase
    gauges jsonb not null,    -- as they stood
    primary key (minute, host, instance)
);

-- The last counters of each instance, from which its next row in metrics_minute is computed.
create table queen.metrics_last (
    host text not null,
    instance text not null,
    counters jsonb not null,
    taken_at timestamptz not null,
    queue_defaults jsonb,     -- its QUEEN_DEFAULT_* settings; NULL = it has stopped, or a release before 0.6.0 wrote the row
    answered_at timestamptz,  -- when it last showed another host that it runs (host_has_peers_v1)
    primary key (host, instance)
);

-- The last heartbeat of a runner or library worker (functions/workers/README.md).
create table queen.workers (
    key bytea not null,                        -- a hash of the caller's scope and the id
    tenant text not null,
    id text not null,
    kind text not null,
    host text not null,
    pid int not null,
    concurrency int not null,
    running int not null,
    leases text[] not null,
    state text not null,                       -- working, stopping or stopped
    started_at timestamptz not null,
    seen_at timestamptz not null,
    busy_at timestamptz,                       -- its last heartbeat without a free slot, before it began to stop
    owner bytea not null default '\x'::bytea,  -- a hash of the caller's scope and subject
    bytes int not null default 0,              -- what it has reserved for its rows in all three tables
    returned_at timestamptz,                   -- its first heartbeat after it last counted as lost
    stopping_at timestamptz,                   -- its first heartbeat that was not working
    primary key (key)
);
create index workers_tenant on workers (tenant);

-- A queue of such a worker, by stored name. It need not exist.
create table queen.worker_queues (
    worker bytea not null,
    place int not null,
    queue text not null,
    consumer_group text not null,
    stuck boolean not null default false,
    primary key (worker, place),
    foreign key (worker) references workers(key) on delete cascade
);
create index worker_queues_group on worker_queues (queue, consumer_group, worker);
create index worker_queues_stuck on worker_queues (queue) where stuck;

-- An index of workers.leases. A GIN index would keep the id of every lease that has ended.
create table queen.worker_leases (
    lease text collate "C" not null,
    worker bytea not null,
    primary key (lease, worker),
    foreign key (worker) references workers(key) on delete cascade
);
create index worker_leases_worker on worker_leases (worker);

-- The name of a consumer, by the tag that its lease ids carry (functions/workers/README.md).
create table queen.lease_holders (
    tenant text not null,
    tag text collate "C" not null,
    name text,                     -- NULL = two names have this tag
    seen_at timestamptz not null,  -- up to six minutes before its last pop
    primary key (tenant, tag)
);

-- When a poll of several queues that named this group last had a delivery. The time is up to 15 seconds late.
create table queen.list_polls (
    queue_id uuid not null,
    consumer_group text not null,
    polled_at timestamptz not null,
    served jsonb[] not null,  -- the latest groups that such deliveries came from, each as [stored queue name, group]
    primary key (queue_id, consumer_group)
);

-- A group's last pop and ack, which workers report every five seconds. The roll-up deletes a row with its group.
create table queen.group_activity (
    group_id bigint not null,  -- log_groups.id
    popped_at timestamptz,
    acked_at timestamptz,
    job_acked_at timestamptz,  -- in the queue's job partition
    primary key (group_id)
);

-- The long polls of one worker in a minute. A worker without any has no row.
create table queen.parked_minute (
    minute timestamptz not null,
    host text not null,
    worker int not null,                        -- its process id
    polls jsonb not null,                       -- by queue id, the most that waited at once
    latest jsonb not null default '{}'::jsonb,  -- by queue id, the last count
    latest_by_group jsonb,                      -- the same by parked_group_key_v1; NULL after two minutes
    primary key (minute, host, worker)
);

-- What happened to a queue in a minute. A quiet queue has no row.
create table queen.queue_metrics_minute (
    minute timestamptz not null,
    queue_id uuid not null,
    seconds real not null,                -- that the row covers
    pushed bigint not null,
    consumed bigint not null,             -- by all groups
    pending bigint not null,              -- this and partitions are as they stood
    partitions bigint not null,
    lag_avg_ms bigint,                    -- over the cursors, the age of the oldest unconsumed message
    lag_max_ms bigint,
    failed bigint not null default 0,     -- the part of consumed that failed
    cancelled bigint not null default 0,  -- and the part that was cancelled
    replays bigint not null default 0,    -- that ended. They are not in consumed, but can be in failed or cancelled
    primary key (minute, queue_id)
);

-- The last measurement of each queue.
create table queen.queue_usage (
    queue_id uuid not null,
    segments bigint not null,           -- estimated from a sample if the log is large, like bytes
    bytes bigint not null,
    pushed bigint not null,             -- this and consumed are running totals
    consumed bigint not null,
    measured_at timestamptz not null,
    pending bigint not null default 0,
    processing bigint not null default 0,
    replays bigint not null default 0,  -- that are open
    primary key (queue_id)
);

-- When a queue without a group was last read by a fetch, to within an hour. The roll-up deletes the rows of deleted queues.
create table queen.queue_fetches (
    queue_id uuid not null,
    fetched_at timestamptz not null,
    primary key (queue_id)
);

-- What age and size limits have deleted before a group had finished it (group_losses_note_v1). The roll-up deletes a row with its group,
-- and that of group 0 an hour after its last loss.
create table queen.group_losses (
    queue_id uuid not null,
    group_id bigint not null,      -- log_groups.id; 0 = no group had a position in their partitions
    messages bigint not null,
    oldest timestamptz not null,   -- when the first of them was pushed; only that of group 0 is read
    lost_at timestamptz not null,  -- the last deletion
    missed_since timestamptz,      -- of jobs that a short limit deleted undelivered: when the first became ready (functions/workers/README.md)
    missed_at timestamptz,         -- the last deletion of such a job
    truncated bigint,              -- how many of the messages forced truncations deleted; NULL = none
    primary key (queue_id, group_id)
);

-- The roll-up's count of a cursor's retries that wait until valid_until or longer (functions/jobs/README.md).
create table queen.retry_tallies (
    group_id bigint not null,
    partition_id uuid not null,
    valid_until timestamptz not null,
    head bigint not null,          -- no row from this offset on is counted
    others bigint[] not null,      -- the offsets below head whose open rows are not counted either
    retries bigint not null,
    copies bigint not null,
    first bigint,                  -- the lowest offset that is no copy
    copied_at timestamptz,         -- the earliest
    ended_at timestamptz,          -- the latest
    next_at timestamptz not null,  -- the earliest due_at
    primary key (group_id, partition_id)
);

-- The groups whose tallies are void. Rows may repeat, and the roll-up deletes them.
create table queen.retry_changes (
    group_id bigint not null
);
create index retry_changes_group on retry_changes (group_id);

-- The counters of a queue or a group (functions/status/README.md). The roll-up deletes a row with its queue or group.
create table queen.message_counts (
    queue_id uuid not null,
    group_id bigint not null,  -- log_groups.id; 0 = the queue
    banked bigint not null,    -- the part of messages that came from count_changes
    messages bigint not null,  -- pushed to the queue, or completed by the group
    failed bigint not null,
    changed_at timestamptz not null,
    primary key (queue_id, group_id)
);

-- What is still to be added to message_counts.
create table queen.count_changes (
    group_id bigint not null,
    messages bigint not null default 0,
    failed bigint not null default 0,
    queue_id uuid  -- may be NULL, except for group 0
);

-- One row for each message that became a dead letter, was dropped or was replayed to its group since the last roll-up of the queue metrics.
create table queen.log_failures (
    partition_id uuid not null,
    is_replay boolean not null default false
);

-- The messages that conflating pops have passed over since the last roll-up of the queue metrics.
create table queen.log_conflations (
    queue_id uuid not null,
    messages bigint not null
);

-- The minutes in which the queues were measured. The roll-up deletes rows after 70 minutes.
create table queen.backlog_minutes (
    minute timestamptz not null,
    primary key (minute)
);

-- How a queue's backlog changed in a minute. A past backlog is the one in queue_usage minus the changes since.
create table queen.backlog_changes (
    queue_id uuid not null,
    minute timestamptz not null,
    pending bigint not null,
    processing bigint not null,
    primary key (queue_id, minute)
);
create index backlog_changes_minute on backlog_changes (minute);

-- The minutes in which the lag of groups was measured. The roll-up deletes rows after a day.
create table queen.group_lag_minutes (
    minute timestamptz not null,
    measured_at timestamptz not null,  -- its last measurement
    complete boolean not null,         -- that covered every group with lag
    primary key (minute)
);

-- Consecutive minutes in which a group had the same lag. The roll-up deletes a row a day after its end, or with its group.
create table queen.group_lag_periods (
    group_id bigint not null,     -- log_groups.id
    since timestamptz not null,   -- its first minute
    until timestamptz not null,   -- the minute after its last; infinity = it still lasts
    lag bigint not null,          -- messages
    oldest timestamptz not null,  -- when the first of them was pushed
    primary key (group_id, since)
);
create index group_lag_periods_until on group_lag_periods (until);

-- What one run of retention deleted from a queue under one rule.
create table queen.retention_history (
    queue_id uuid not null,
    retention_type text not null,  -- retention (by age or size), completed_retention or max_wait_time_eviction
    segments bigint not null,
    messages bigint not null,
    executed_at timestamptz not null default clock_timestamp()
);
create index retention_history_executed on retention_history (executed_at);

-- Figures of the whole system that cost too much to compute for each request, such as the lag. One row for each topic.
create table queen.stats (
    topic text not null,
    value jsonb not null,
    measured_at timestamptz not null,
    primary key (topic)
);


-- == System ==

-- Switches and facts that every host reads, such as maintenance.
create table queen.system_state (
    key text not null,
    value jsonb not null,
    updated_at timestamptz not null default now(),
    primary key (key)
);

-- A blocked subject or a suspended tenant (app/worker/access/README.md). Each change renews blocks_digest in system_state.
create table queen.blocks (
    tenant uuid not null,
    sub text collate "C" not null,                        -- '' = the tenant is suspended
    id uuid not null default gen_random_uuid(),           -- tells a suspension from the tenant's earlier ones
    ends_at timestamptz,                                  -- NULL = it lasts
    reason text,
    created_at timestamptz not null default now(),
    created_by text,
    confirmed_by jsonb[] not null default '{}'::jsonb[],  -- of a suspension: [host, instance] of each host that has nothing of the tenant left
    primary key (tenant, sub)
);

-- Has a row once a host with tenants has used this database. The job packages test the table's size, which needs no grant
-- (app/clients/README.md). So only TRUNCATE takes the note back.
create table queen.tenancy (
    has_tenants boolean not null default true,
    primary key (has_tenants),
    check (has_tenants)
);

-- The migrations that queenctl migrate has applied.
create table queen.schema_migrations (
    number int not null,
    name text not null,
    checksum text not null,
    applied_at timestamptz not null default clock_timestamp(),
    primary key (number)
);

-- The files of functions/ that queenctl migrate has applied. It drops only functions that are named here.
create table queen.function_files (
    name text not null,
    checksum text not null,
    applied_at timestamptz not null default clock_timestamp(),
    revision int not null default 0,  -- of sql/revision; a release with a lower one leaves the functions alone
    primary key (name)
);

-- The lowest nack among the acks of a cursor (log_ack_resolve_v1).
create type queen.ack_signal as (
    status text,  -- NULL = there is none
    "offset" bigint,
    hashes jsonb,
    named bigint  -- completed messages before it that the call is sure to name
);

-- This type and the next five are the parts of a transaction (log_transaction_call_v3). An unused part has empty arrays.
-- The worker builds them with row(...), so it must list their fields in this order.
--
-- The operations on keys, as of kv_apply_v1.
create type queen.kv_part as (
    ops jsonb,  -- NULL = none
    value_texts text[]
);

-- A transaction's timers and delayed pushes, as of log_timers_apply_v1.
create type queen.timers_part as (
    ops text[],
    queues text[],
    keys text[],
    partitions text[],
    delays_us bigint[],
    txns bytea[],
    message_ids uuid[],
    hashes bytea[],
    flows jsonb,
    members int[]  -- which of the merged transactions has sent each timer, and then each ack; NULL = not merged
);

-- The conditions of a transaction's segments, and its unique keys.
create type queen.pushes_part as (
    expected_offsets bigint[],  -- where each segment must begin; NULL = anywhere
    expected_ids uuid[],        -- the id that its partition must have; NULL = any
    key_digests bytea[],        -- with key_ids: the unique keys that made items duplicates, and the jobs that must still wait under them
    key_ids uuid[],
    previous_offsets bigint[],  -- this and the next: the last record that each segment's writer has read
    previous_ts timestamptz[]
);

-- A transaction's acks and leases.
create type queen.acks_part as (
    leases text[],              -- the lease ids that the request names
    partition_ids uuid[],       -- this and the next seven: the fields of cursor_acks, aligned
    groups text[],
    workers text[],
    batch_ends bigint[],
    batch_counts int[],
    hashes bytea[],
    statuses text[],
    errors jsonb,               -- a JSON array; NULL = none has any
    lease_partition_ids uuid[]  -- all partitions that the leases may hold; NULL = unknown
);

-- The messages that a transaction files as dead letters: the fields of letter_snapshot, aligned.
create type queen.letters_part as (
    places int[],
    offsets bigint[],
    message_ids uuid[],
    txns bytea[],
    payloads bytea[],
    errors text[]
);

-- What a transaction adds to queues with maxSize, as of queue_demands_v1.
create type queen.limits_part as (
    queues text[],  -- empty = the caller knows of no limit on its queues; NULL = maxSize is not checked
    counts int[],
    requests int[],
    acked_by int[]  -- aligned with the acks' partition_ids
);

-- A transaction's acks of one cursor or job.
create type queen.cursor_acks as (
    place int,         -- among those of the transaction, from 1
    partition_id uuid,
    consumer_group text,
    worker text,       -- the lease id that the acks carry; '' = none
    batch_end bigint,  -- with batch_count, a hint that they complete this batch; NULL = none
    batch_count int,
    hashes bytea,      -- 16 bytes for each ack
    statuses text,     -- a letter for each: c(ompleted), f(ailed), r(etry), d(lq)
    errors jsonb       -- as of log_ack_by_hash_v1, with the results of jobs in base64 under "results"
);

-- A message that a worker has read, so that a transaction can file it.
create type queen.letter_snapshot as (
    place int,      -- of its cursor_acks
    "offset" bigint,
    message_id uuid,
    txn bytea,
    payload bytea,  -- NULL = no longer readable
    error text
);

-- What the pops of one call ask for. The arrays are by claim number (log_pop_multi_v1).
create type queen.pop_requests as (
    budgets int[],
    max_partitions int[],
    lease_seconds int[],
    workers text[],
    auto_ack boolean[],
    hold_ms int[],
    most_bytes int,
    cut_bytes int,
    chosen text[],
    retry_widths int[]
);

-- A segment that a claim got, or why it got none (log_pop_multi_v1).
create type queen.pop_result as (
    claim int,
    queue text,
    partition_id uuid,
    partition text,
    batch_end bigint,
    lease_seconds int,
    attempt int,
    base_offset bigint,
    start_idx int,
    take int,
    created_at timestamptz,
    blob bytea,
    retry_after_ms int,
    conflation boolean,
    conflated int,
    held boolean,
    auto_partitions int,
    auto_batch int,
    blocked boolean,
    last_error text
);

-- What became of a pushed segment (log_push_multi_v1).
create type queen.push_result as (
    ordinal int,
    status int,
    partition_id uuid,
    base_offset bigint,
    created_at timestamptz,
    dup_index int[],
    dup_offset bigint[],
    accepted boolean,
    told bytea,
    unknown_at timestamptz,
    behind boolean
);

-- A segment that a claim got from a chosen partition (log_pop_serve_v1).
create type queen.served_segment as (
    claim int,
    rank bigint,
    queue text,
    partition_id uuid,
    partition text,
    batch_end bigint,
    lease_seconds int,
    attempt int,
    base_offset bigint,
    start_idx int,
    take int,
    created_at timestamptz,
    blob bytea,
    more boolean,
    last_error text
);

-- The segments of one write, as aligned arrays. Their blobs travel beside them, because a row would copy those.
-- A function says whether it needs names or ids, and other fields may be NULL. app/store/README.md explains vouches and suspects.
create type queen.segments as (
    counts int[],             -- of messages
    hashes bytea[],           -- 16 bytes for each message
    queues text[],
    partitions text[],
    partition_ids uuid[],     -- beside names: the partition that the vouch is for
    vouch_from bigint[],
    vouch_upto bigint[],      -- -1 = the vouch covers nothing
    vouch_upto_at timestamptz[],
    vouch_unknown_at timestamptz[],
    suspect_segments int[],   -- from 1. The last four have an element for each run of suspects.
    suspect_items int[],      -- the run's first message in its segment, from 0
    suspect_counts int[],
    suspect_offsets bigint[]  -- where that message may be
);

-- A pushed message that becomes a timer (log_timers_push_v1). Most fields are the columns of log_timers.
create type queen.timer_push as (
    queue text,
    key text,
    partition text,
    deliver_at timestamptz,
    txn bytea,
    message_id uuid,
    hash bytea,
    blob bytea,
    may_postpone boolean,  -- a lease on the first message can make this a postponement
    undelayed boolean,
    flow jsonb,            -- as in a push; NULL = none
    original_held boolean  -- as in outbox
);

-- A place in the order in which timers fire. Positions compare in that order.
create type queen.timer_position as (
    visible_at timestamptz,
    updated_at timestamptz,
    message_id uuid,
    queue text collate "C"
);

-- A dead job that opens again for one group. hash and blob are of its copy.
create type queen.job_replay as (
    group_id bigint,
    partition_id uuid,
    "offset" bigint,
    created_at timestamptz,
    hash bytea,
    blob bytea
);
