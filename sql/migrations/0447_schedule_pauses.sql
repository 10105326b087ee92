-- commits with the functions
-- Schedules can be paused, can use cron forms that older keepers cannot parse, and create their queue.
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
