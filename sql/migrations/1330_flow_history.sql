-- commits with the functions
-- schema.sql describes what is new.
create table queen.flow_history (
    partition_id uuid not null,
    "offset" bigint not null,
    key text collate "C" not null,
    job_id text collate "C" not null,
    kind smallint not null,
    concurrency int,
    cooldown_seconds double precision,
    after text,
    due_at timestamptz not null,
    turn_id uuid not null,
    primary key (partition_id, "offset")
);
alter table queen.flow_jobs add column rewound_from text;
