-- queue_file_omissions_v1: warnings about what a queue file does to a queue by leaving an option
-- out.
--
-- Parameters: p_options  from queue_file_options_v1
-- Returns:    a text if the queue stops being a job queue or loses an object, its sources or its
--             conditions, and one for each period that starts to delete messages.
--             configure_weakened_v1 reports one that was in effect already.
-- Tables:     none
-- Locks:      none
create or replace function queen.queue_file_omissions_v1(
    p_old queen.queues, p_new queen.queues, p_options jsonb
)
returns setof text
language sql stable
as $$
    select 'the file omits profile, which ends the job profile and resets its defaults; '
           'to keep it, list "profile": "jobs"'
    where p_old.profile = 'jobs'
      and p_new.profile is distinct from 'jobs'
      and not p_options ? 'profile'
    union all
    select 'the file omits leaseScope, so messages are no longer separate jobs; to keep them so, '
           'list "leaseScope": "message"'
    where p_old.lease_scope = 'message'
      and p_new.lease_scope is distinct from 'message'
      and not p_options ? 'leaseScope'
      and (p_old.profile = 'jobs') is not true
      and coalesce(p_new.spread, 0) = 0
    union all
    select format(
        'the file omits %s, which removes all that this option holds; to keep it, '
        'copy it from an export',
        o.option)
    from queen.queue_options_v1() as o
    where o.type = 'object' and to_jsonb(p_old) -> o.col <> 'null' and not p_options ? o.option
    union all
    select 'the file omits from, so the queue receives no more copies from its sources; '
           'to go on reading them, copy it from an export'
    where p_old.reads_from is not null and p_new.reads_from is null
    union all
    select 'the file omits where, so its conditions no longer limit what is copied; to keep them, '
           'copy it from an export'
    where p_old.reads_where is not null
      and p_new.reads_where is null
      and p_new.reads_from is not null
    union all
    select format(
        'the file omits %s, so %s starts deleting %s after %s s; to keep them, list "%s": %s',
        o.option, p.option, p.messages, p.new_seconds, o.option, o.off)
    from (
        values ('retentionSeconds', 'messages, consumed or not,', p_old.retention_seconds,
                p_new.retention_seconds),
               ('completedRetentionSeconds', 'consumed messages', p_old.completed_retention_seconds,
                p_new.completed_retention_seconds)
    ) as p (option, messages, old_seconds, new_seconds)
    cross join lateral (
        select *
        from (
            values (1, 'retentionEnabled', 'false', not p_old.retention_enabled),
                   (2, p.option, '0', p.old_seconds = 0)
        ) as s (place, option, "off", was_off)
        where s.was_off and not p_options ? s.option
        order by s.place
        limit 1
    ) as o
    where p_new.retention_enabled and p.new_seconds > 0;
$$;
