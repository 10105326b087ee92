-- commits with the functions
-- Schedules can be paused, can use cron forms that older keepers cannot parse, and create their queue.

-- The next migration shares this transaction and changes the other two tables.
-- A running call may hold one of these tables while it waits for a table that this transaction has locked.
-- It is cancelled, and its program repeats it. A role that may not cancel it waits until it times out.
do $$
begin
    loop
        begin
            perform pg_cancel_backend(l.pid) from pg_locks l
            where l.relation in ('queen.outbox'::regclass, 'queen.log_timers'::regclass, 'queen.schedules'::regclass)
              and l.granted and pg_backend_pid() = any (pg_blocking_pids(l.pid));
        exception when insufficient_privilege then
            null;
        end;
        begin
            lock table queen.outbox, queen.log_timers, queen.schedules;
            exit;
        exception when deadlock_detected then
            null;
        end;
    end loop;
end
$$;

alter table queen.schedules add column paused boolean not null default false,
                            add column cron_syntax smallint not null default 1,
                            add check (not paused or retry_at is not distinct from 'infinity');
alter table queen.queues add column made_by_schedule boolean;

-- A new database has no functions yet, and no schedules.
do $$
begin
    if exists (select from queen.schedules) then
        insert into queen.queues (id, name, namespace, task, made_by_schedule)
        select queen.uuid_v7_v1(), n.name, queen.queue_default_label_v1(n.name, 'namespace'),
               queen.queue_default_label_v1(n.name, 'task'), true
        from (select distinct s.queue collate "default" as name from queen.schedules s) as n
        order by n.name
        on conflict (name) do nothing;
    end if;
end
$$;
