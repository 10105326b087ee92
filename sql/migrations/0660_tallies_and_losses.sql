-- schema.sql describes these.
create table queen.retry_tallies (
    group_id bigint not null,
    partition_id uuid not null,
    valid_until timestamptz not null,
    head bigint not null,
    others bigint[] not null,
    retries bigint not null,
    copies bigint not null,
    first bigint,
    copied_at timestamptz,
    ended_at timestamptz,
    next_at timestamptz not null,
    primary key (group_id, partition_id)
) with (vacuum_truncate = off);

create table queen.retry_changes (group_id bigint not null) with (vacuum_truncate = off);
create index retry_changes_group on queen.retry_changes (group_id);
alter table queen.retry_changes replica identity full; -- a publication of all tables would otherwise forbid deletes

create table queen.queue_losses (
    queue_id uuid primary key,
    messages bigint not null,
    oldest timestamptz not null,
    lost_at timestamptz not null
);

-- A broker's role that was set up without queenctl grant has no default privileges, and its running hosts use these.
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
                       ' on queen.retry_tallies, queen.retry_changes, queen.queue_losses to %s', v_role);
    end loop;
end
$$;
