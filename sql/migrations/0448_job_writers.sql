-- commits with the functions
-- The option spread, and pushed messages with a delay.

-- Every worker polls the queues that have the option spread.
create index queues_spread on queen.queues (id) where spread > 0;

alter table queen.outbox add column deliver_at timestamptz;
alter table queen.log_timers add column push_digest bytea;

create table queen.push_receipts (
    queue_id uuid not null,
    digest bytea not null,
    message_id uuid not null,
    delivered_at timestamptz not null,
    kept_until timestamptz not null,
    primary key (queue_id, digest)
);
create index push_receipts_expiry on queen.push_receipts (kept_until);

-- queen.push and queen.push_as gain two parameters. The new functions are declared here, to take over the grants of the
-- old ones. An old one is renamed if a user's object depends on it, so that the object goes on working.
do $$
declare
    v record;
    v_grant record;
    v_old regprocedure;
    v_new text;
begin
    for v in values ('push', '', ''), ('push_as', 'tenant uuid, ', 'uuid, ') loop
        v_old := to_regprocedure(format('queen.%s(%stext, text, anycompatible, text)', v.column1, v.column3));
        v_new := format('queen.%s(%stext, text, anycompatible, text, float8, timestamptz)', v.column1, v.column3);
        execute format('create function queen.%s(%squeue text, partition text, payload anycompatible, transaction_id text default null, '
                       'delay_seconds float8 default null, deliver_at timestamptz default null) '
                       'returns uuid language plpgsql as $body$ begin raise undefined_function; end $body$', v.column1, v.column2);
        execute format('revoke execute on function %s from public', v_new);
        continue when v_old is null;
        for v_grant in select a.* from pg_proc p, aclexplode(p.proacl) as a where p.oid = v_old loop
            execute format('grant execute on function %s to %s %s', v_new,
                           case when v_grant.grantee = 0 then 'public' else v_grant.grantee::regrole::text end,
                           case when v_grant.is_grantable then 'with grant option' else '' end);
        end loop;
        execute format('alter function %s owner to %s', v_new, (select p.proowner::regrole from pg_proc p where p.oid = v_old));
        begin
            execute format('drop function %s', v_old);
        exception when dependent_objects_still_exist then
            execute format('alter function %s rename to %I', v_old, v.column1 || '_without_delay');
        end;
    end loop;
end
$$;
