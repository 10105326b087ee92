-- schema.sql describes them.
create table queen.workers (
    key bytea primary key,
    tenant text not null,
    id text not null,
    kind text not null,
    host text not null,
    pid int not null,
    concurrency int not null,
    running int not null,
    leases text[] not null,
    state text not null,
    started_at timestamptz not null,
    seen_at timestamptz not null,
    busy_at timestamptz
);
create index workers_tenant on queen.workers (tenant);

create table queen.worker_queues (
    worker bytea not null references queen.workers (key) on delete cascade,
    place int not null,
    queue text not null,
    consumer_group text not null,
    primary key (worker, place)
);
create index worker_queues_queue on queen.worker_queues (queue);

create table queen.list_polls (
    queue_id uuid not null,
    consumer_group text not null,
    polled_at timestamptz not null,
    served jsonb[] not null,
    primary key (queue_id, consumer_group)
);

-- A broker's role that was set up without queenctl grant has no default privileges, and its running hosts write here.
do $$
declare
    v_role regrole;
begin
    for v_role in
        select distinct a.grantee from pg_class c, aclexplode(c.relacl) as a
        where c.oid = 'queen.log_segments'::regclass and a.privilege_type = 'INSERT'
          and a.grantee not in (0, c.relowner)
    loop
        execute format('grant select, insert, update, delete'
                       ' on queen.list_polls, queen.worker_queues, queen.workers to %s', v_role);
    end loop;
end
$$;

create index queues_redriving on queen.queues (id) where sqs -> 'attributes' ? 'RedrivePolicy';
