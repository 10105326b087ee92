-- follows the functions
-- group_losses replaces two tables. The new functions may already have written to it.
insert into queen.group_losses as loss (queue_id, group_id, messages, oldest, lost_at)
select queue_id, 0, messages, oldest, lost_at from queen.queue_losses
on conflict (queue_id, group_id) do update
set messages = loss.messages + excluded.messages, oldest = least(loss.oldest, excluded.oldest);

-- Nobody has counted a group's missed jobs, so their rows start at 0.
insert into queen.group_losses as loss
select queue_id, group_id, 0, ready_at, deleted_at, ready_at, deleted_at from queen.missed_jobs
where deleted_at > now() - interval '3 minutes'
on conflict (queue_id, group_id) do update
set missed_since = least(loss.missed_since, excluded.missed_since),
    missed_at = greatest(loss.missed_at, excluded.missed_at);

-- Its result has the type of the table.
drop function if exists queen.missed_jobs_v1(uuid);
drop table queen.queue_losses, queen.missed_jobs;
