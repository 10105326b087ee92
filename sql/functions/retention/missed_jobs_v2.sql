-- missed_jobs_v2: the groups of a queue that have lately lost jobs which they could have taken.
--
-- Tables:     group_losses (read)
-- Locks:      none
create or replace function queen.missed_jobs_v2(p_queue_id uuid)
returns setof queen.group_losses
language sql stable
as $$
    select loss.*
    from queen.group_losses loss
    where loss.queue_id = p_queue_id and loss.missed_at > now() - queen.missed_jobs_window_v1();
$$;
