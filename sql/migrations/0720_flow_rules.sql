-- schema.sql describes these.
alter table queen.log_timers add column reopens boolean;
alter table queen.flow_jobs
    add column is_strict boolean,
    add column deliver_at timestamptz,
    add column turn_id uuid,
    add column job_id text collate "C",
    add column undelayed boolean,
    add column replaced boolean,
    add column replaces uuid[],
    add column replay_partition_id uuid,
    add column replay_offset bigint,
    add column replay_created_at timestamptz;

create type queen.job_replay as (
    group_id bigint,
    partition_id uuid,
    "offset" bigint,
    created_at timestamptz,
    hash bytea,
    blob bytea
);
