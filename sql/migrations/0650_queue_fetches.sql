-- schema.sql describes this.
create table queen.queue_fetches (
    queue_id uuid primary key,
    fetched_at timestamptz not null
);

-- A broker's role that was set up without queenctl grant has no default privileges, and its running hosts use both new tables.
do $$
declare
    v_role regrole;
begin
    for v_role in
        select distinct a.grantee from pg_class c, aclexplode(c.relacl) as a
        where c.oid = 'queen.log_segments'::regclass and a.privilege_type = 'INSERT' and a.grantee not in (0, c.relowner)
    loop
        execute format('grant select, insert, update, delete on queen.sqs_keys, queen.queue_fetches to %s', v_role);
    end loop;
end
$$;
