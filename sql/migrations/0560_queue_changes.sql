-- schema.sql describes this.
create table queen.queue_changes (
    id uuid primary key default gen_random_uuid(),
    queue_hash bigint not null
);
create index queue_changes_queue on queen.queue_changes (queue_hash);

-- A broker's role that was set up without queenctl grant has no default privileges, and its running hosts configure queues.
do $$
declare
    v_role regrole;
begin
    for v_role in
        select distinct a.grantee from pg_class c, aclexplode(c.relacl) as a
        where c.oid = 'queen.log_segments'::regclass and a.privilege_type = 'INSERT' and a.grantee not in (0, c.relowner)
    loop
        execute format('grant select, insert, update, delete on queen.queue_changes to %s', v_role);
    end loop;
end
$$;
