-- Messages that recur. A keeper pushes the tick at next_at and advances the row in one transaction.
create table queen.schedules (
    queue text collate "C" not null,        -- stored name; the first tick creates the queue
    key text collate "C" not null,
    cron text,
    timezone text,
    every_seconds int,
    partition text not null,
    payload bytea not null,                 -- as in a frame: perhaps encrypted, and with its attributes
    next_at timestamptz not null,           -- the oldest tick that is not pushed yet
    last_tick_at timestamptz,
    attempts int not null default 0,        -- failed tries to push that tick
    last_error text,
    retry_at timestamptz,
    awaits_key boolean not null default false, -- a keeper without an encryption key put it off; one with a key need not wait
    visible_at timestamptz not null generated always as (greatest(next_at, retry_at)) stored,
    created_at timestamptz not null default clock_timestamp(),
    updated_at timestamptz not null default clock_timestamp(),
    primary key (queue, key),
    check ((cron is null) = (timezone is null) and (cron is null) <> (every_seconds is null) and every_seconds > 0)
);
-- Uncompressed, so that the first byte of a large payload can be read alone.
alter table queen.schedules alter column payload set storage external;
create index schedules_visible on queen.schedules (visible_at);
-- Covers every row. Without its condition, a plan made on a small table may use it to look up a key.
create index schedules_next on queen.schedules (queue, next_at) where isfinite(next_at);
create index schedules_awaiting_key on queen.schedules (next_at) where awaits_key;
