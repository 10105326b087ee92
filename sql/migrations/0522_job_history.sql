-- commits with the functions
-- schema.sql describes these.
alter table queen.queues add column job_history boolean;
update queen.queues set job_history = false where profile = 'jobs' and lease_scope is not null;
alter table queen.log_jobs add column progress bytea;

create sequence queen.job_attempts_seq;
create table queen.job_attempts (
    group_id bigint not null,
    "offset" bigint not null,
    seq bigint not null default nextval('queen.job_attempts_seq'),
    started_at timestamptz,
    ended_at timestamptz not null,
    attempts int not null,
    failures int not null,
    hash bytea,
    outcome text not null,
    error text,
    payload bytea,
    primary key (group_id, "offset", seq)
);
create index job_attempts_hash on queen.job_attempts (hash) where hash is not null;
