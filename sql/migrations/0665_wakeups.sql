-- schema.sql describes this.
create table queen.log_wakeups (
    queue_id uuid not null,
    group_id bigint not null default 0,
    changed_at timestamptz not null default clock_timestamp()
);
create index log_wakeups_time on queen.log_wakeups (changed_at);
alter table queen.log_wakeups replica identity full;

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
        execute format('grant select, insert, update, delete on queen.log_wakeups to %s', v_role);
    end loop;
end
$$;
