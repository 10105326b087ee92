-- commits with the functions
-- schema.sql describes what is new.
create table queen.feeds (tenant uuid primary key);
create table queen.feed_states (
    tenant uuid not null,
    generation bigint not null default 0,
    last_position bigint not null default 0,
    resolved_at timestamptz not null default 'epoch',
    stepped_at timestamptz not null default '-infinity',
    written_from timestamptz not null,
    writers jsonb not null default '{}',
    walk_queue_id uuid,
    walk_partition_id uuid,
    backlog_from timestamptz,
    primary key (tenant, generation)
);
create table queen.feed_entries (
    tenant uuid not null,
    position bigint not null,
    ts timestamptz not null,
    queue_id uuid not null,
    partition_id uuid not null,
    end_offset bigint not null,
    place int not null,
    primary key (tenant, position, place)
);
create unique index feed_entries_segment on queen.feed_entries (partition_id, end_offset);
create table queen.feed_backlog (
    partition_id uuid primary key,
    tenant uuid not null,
    head_at timestamptz not null
);
create index feed_backlog_order on queen.feed_backlog (tenant, head_at);
create table queen.feed_cuts (
    tenant uuid not null,
    partition_id uuid not null,
    before_offset bigint not null
);
create index feed_cuts_tenant on queen.feed_cuts (tenant);
alter table queen.feed_cuts replica identity full; -- or a publication would forbid deletes
create type queen.feed_segment as (
    queue_id uuid,
    partition_id uuid,
    base_offset bigint,
    end_offset bigint,
    created_at timestamptz,
    bytes bigint
);
create type queen.feed_filter as (
    queues text[],
    namespace text,
    partitions text[],
    since timestamptz,
    shard_count int,
    shard_index int,
    shard_queues text[]
);
