-- schema.sql describes these.
alter table queen.flow_jobs add column check_at timestamptz;
create index flow_jobs_check on queen.flow_jobs (check_at) where check_at is not null;

create table queen.flow_walks (
    watch text primary key,
    due_at timestamptz not null,
    message_id uuid not null,
    changes int not null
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
                       ' on queen.flow_jobs, queen.flow_wakeups, queen.flow_skips, queen.flow_walks to %s', v_role);
    end loop;
end
$$;
