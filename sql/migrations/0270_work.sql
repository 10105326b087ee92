-- commits with the functions
-- The work list, the totals of resting partitions, and generations in the keys of busy rows (sql/README.md).

-- Running calls take these tables in several orders. The pause lets them reach their wait first, so that
-- PostgreSQL ends a deadlock by failing one of them, which its worker repeats.
do $$
declare
    v_table text;
begin
    loop
        begin
            foreach v_table in array array['outbox', 'system_state', 'kv', -- for the next migration
                                           'queues', 'log_partitions', 'log_consumers', 'consumer_groups_metadata',
                                           'log_dlq', 'dlq_copies']
            loop
                execute format('lock table queen.%I', v_table);
                if exists (select from pg_locks l join pg_class c on c.oid = l.relation
                           where l.pid <> pg_backend_pid() and c.relnamespace = 'queen'::regnamespace) then
                    perform pg_sleep(0.05);
                end if;
            end loop;
            exit;
        exception when deadlock_detected then
            null;
        end;
    end loop;
end
$$;
set local work_mem = '64MB';
set local maintenance_work_mem = '256MB';

-- One row for each group that has a subscription or a cursor in a queue. Its lock serialises the creation of cursors.
create table queen.log_groups (
    queue_id uuid not null references queen.queues (id) on delete cascade,
    consumer_group text not null,
    id bigserial unique,       -- changes when the group's cursors are deleted
    cursors_from timestamptz,  -- where a cursor stands that is not made yet; NULL = the group has only those that exist
    seeding boolean not null default false,  -- some partitions may still lack a cursor that has work
    emptying uuid,             -- names a deletion in steps, which has left no cursor behind it; making one clears this
    primary key (queue_id, consumer_group)
);

-- Passes through all partitions of a queue, by name, that are under way.
create table queen.log_walks (
    queue_id uuid not null references queen.queues (id) on delete cascade,
    group_id bigint not null,  -- the group that is seeded; 0 = the partitions are counted again
    next text not null default '',
    primary key (queue_id, group_id)
);

-- What rarely changes about a partition: its identity, and what log_totals counts for it.
create table queen.log_catalog (
    id uuid not null default gen_random_uuid(),
    queue_id uuid not null,
    oldest_live_at timestamptz,  -- copies from log_partitions, whose old versions would clog these indexes
    oldest_txn_at timestamptz,
    total bigint not null default 0,
    pushed bigint not null default 0,
    consumed bigint not null default 0,
    dead bigint not null default 0,
    name text not null,
    group_ids bigint[]           -- groups with a cursor; NULL = the partition is not counted yet
) with (fillfactor = 90, autovacuum_vacuum_scale_factor = 0.02, autovacuum_vacuum_cost_delay = 0, vacuum_truncate = off);

-- The sum of log_share_v1 over log_catalog. A change replaces the row by one of the next generation.
create table queen.log_totals (
    queue_id uuid not null,
    group_id bigint not null,        -- the partitions where this group has a cursor; 0 = all
    generation bigint not null,
    partitions bigint not null,
    filled bigint not null,          -- partitions that hold messages
    total bigint not null,
    pushed bigint not null,
    consumed bigint not null,
    dead bigint not null,
    settled bigint not null,         -- messages that are not dead letters
    unread bigint not null,          -- messages in partitions without any cursor
    unread_filled bigint not null,
    has_consumed boolean not null,   -- of the group's cursors; these two never fall
    active_at timestamptz,
    primary key (queue_id, group_id, generation)
) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 500, vacuum_truncate = off);

-- The cursors that may have work, and the partitions that may differ from log_catalog. Rows may repeat.
create table queen.log_work (
    queue_id uuid not null,
    group_id bigint not null,        -- 0 = the partition itself
    position bigserial,
    partition_id uuid not null,
    dead bigint not null default 0,  -- dead letters added, or removed, since log_catalog counted them
    primary key (queue_id, group_id, position)
) with (autovacuum_vacuum_scale_factor = 0.05, autovacuum_vacuum_threshold = 1000,
        autovacuum_vacuum_cost_delay = 0, vacuum_truncate = off);
create index log_work_partition on queen.log_work (partition_id);
-- The predicate is always true. It leaves this index to the statements that repeat it.
create index log_work_position on queen.log_work (position) where position > 0;

-- One row: how far log_sweep_v1 has come.
create table queen.log_sweeps (
    generation bigint primary key,
    floor bigint not null,  -- no row of log_work has a lower position, nor will have
    hand bigint not null,   -- the round continues above this position; 0 = a new round begins
    upto bigint not null    -- and ends with this one
) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 500, vacuum_truncate = off);
insert into queen.log_sweeps values (0, 0, 0, 0);

-- Deleted queues whose partitions are still to go.
create table queen.log_deleted_queues (queue_id uuid primary key);

alter table queen.dlq_copies drop constraint dlq_copies_partition_id_fkey;
alter table queen.log_consumers
    drop constraint log_consumers_partition_id_fkey,
    drop constraint log_consumers_pkey,
    add column generation bigint not null default 0,
    add primary key (partition_id, consumer_group, generation);
alter table queen.log_partitions
    drop constraint log_partitions_queue_id_fkey,
    drop constraint log_partitions_queue_id_name_key,
    drop constraint log_partitions_pkey,
    add column generation bigint not null default 0,
    add column dormant boolean not null default true,  -- some group may lack a row in log_work
    add primary key (id, generation);
drop index queen.log_partitions_oldest_live, queen.log_partitions_oldest_txn, queen.log_partitions_last_write;
-- The predicate is always true. It keeps a look at one queue from reading the writes of all.
create index log_partitions_last_write on queen.log_partitions (last_write_at) where queue_id <> '00000000-0000-0000-0000-000000000000';
alter table queen.consumer_groups_metadata drop column drained_before, drop column moved;

create unlogged table queen.old_groups as
select p.queue_id, c.consumer_group, count(*) as cursors, bool_or(c.total_consumed > 0) as has_consumed,
       max(greatest(c.lease_acquired_at, case when c.released_at > now() then now() else c.released_at end)) as active_at
from queen.log_consumers c join queen.log_partitions p on p.id = c.partition_id
group by p.queue_id, c.consumer_group;

-- A subscription that lacks cursors had them deleted, and its next pop makes them again.
insert into queen.log_groups (queue_id, consumer_group, cursors_from)
select queue_id, consumer_group,
       case when m.created_at is not null and coalesce(o.cursors, 0) = coalesce(n.partitions, 0)
            then least(m.subscription_timestamp, now()) end
from queen.consumer_groups_metadata m
full join queen.old_groups o using (queue_id, consumer_group)
left join (select p.queue_id, count(*) as partitions from queen.log_partitions p group by p.queue_id) as n using (queue_id);
analyze queen.log_groups;

with partitions as materialized (
    select p.*, c.*
    from queen.log_partitions p
    cross join lateral (
        select coalesce(sum(x.total_consumed), 0) as consumed, coalesce(array_agg(g.id), '{}') as group_ids,
               array_agg(g.id) filter (where p.last_offset >= greatest(x.committed + 1, p.log_start)
                                             or x.lease_expires_at >= now()) as working
        from queen.log_consumers x
        join queen.log_groups g on g.queue_id = p.queue_id and g.consumer_group = x.consumer_group
        where x.partition_id = p.id) as c
    order by p.id
), listed as (
    insert into queen.log_work (queue_id, group_id, partition_id)
    select p.queue_id, unnest(0::bigint || p.working), p.id from partitions p where p.working is not null
    order by p.last_write_at
)
insert into queen.log_catalog (id, queue_id, name, oldest_live_at, oldest_txn_at, total, pushed, consumed, dead, group_ids)
select p.id, p.queue_id, p.name, p.oldest_live_at, p.oldest_txn_at, greatest(p.last_offset - p.log_start + 1, 0),
       p.last_offset + 1, p.consumed, coalesce(d.letters, 0), p.group_ids
from partitions p
left join (select x.partition_id, count(*) as letters from queen.log_dlq x group by x.partition_id) as d on d.partition_id = p.id;

alter table queen.log_catalog add primary key (id), add unique (queue_id, name) include (id);
create index log_catalog_oldest_live on queen.log_catalog (queue_id, oldest_live_at) where oldest_live_at is not null;
create index log_catalog_oldest_txn on queen.log_catalog (queue_id, oldest_txn_at) where oldest_txn_at is not null;
create index log_catalog_dead on queen.log_catalog (queue_id) where dead > 0;
alter table queen.dlq_copies add foreign key (partition_id) references queen.log_catalog (id) on delete cascade;

create or replace function queen.log_dlq_queue_of(p_partition_id uuid) returns uuid
language plpgsql stable
set enable_seqscan = off
as $$
begin
    return (select k.queue_id from queen.log_catalog k where k.id = p_partition_id);
end
$$;

insert into queen.log_totals
select t.queue_id, t.group_id, 0, t.partitions, t.filled, t.total, t.pushed, t.consumed, t.dead, t.settled, t.unread,
       t.unread_filled, coalesce(o.has_consumed, false), o.active_at
from (select s.queue_id, u.group_id, sum(s.partitions) as partitions, sum(s.filled) as filled, sum(s.total) as total,
             sum(s.pushed) as pushed, sum(s.consumed) as consumed, sum(s.dead) as dead, sum(s.settled) as settled,
             sum(case when s.group_ids = '{}' then s.total else 0 end) as unread,
             sum(case when s.group_ids = '{}' then s.filled else 0 end) as unread_filled
      from (select k.queue_id, k.group_ids, count(*) as partitions, count(*) filter (where k.total > 0) as filled,
                   sum(k.total) as total, sum(k.pushed) as pushed, sum(k.consumed) as consumed, sum(k.dead) as dead,
                   sum(greatest(k.total - k.dead, 0)) as settled
            from queen.log_catalog k group by k.queue_id, k.group_ids) as s
      cross join unnest(0::bigint || s.group_ids) as u (group_id)
      group by s.queue_id, u.group_id) as t
left join queen.log_groups g on g.id = t.group_id
left join queen.old_groups o on o.queue_id = g.queue_id and o.consumer_group = g.consumer_group;
drop table queen.old_groups;

-- A call that has waited for this migration still runs its old text, which may use one of these two functions.
-- They fail in a way that makes the worker repeat the call.
do $$
declare
    v_function regprocedure;
begin
    for v_function in
        select p.oid from pg_proc p
        where p.pronamespace = 'queen'::regnamespace and p.proname in ('group_moved_v1', 'partition_load_v1')
    loop
        execute format('create or replace function %s(%s) returns %s language plpgsql stable as %L',
                       v_function::oid::regproc, pg_get_function_arguments(v_function), pg_get_function_result(v_function),
                       'begin raise exception ''the schema was upgraded meanwhile'' using errcode = ''40001''; end');
    end loop;
end
$$;
drop function if exists queen.log_pop_drained_v1, queen.log_pop_pending_v1;
