-- histories_rewind_v1: takes the minutes that lie ahead out of the histories of backlog and lag,
-- after the clock was set back.
--
-- Parameters: p_minute  the present one
-- Algorithm:  earlier backlogs follow from the later changes, so those join the present minute.
-- Tables:     backlog_changes, group_lag_periods (delete, update), backlog_minutes,
--             group_lag_minutes (delete)
-- Locks:      none; the caller holds the roll-up's advisory lock
create or replace function queen.histories_rewind_v1(p_minute timestamptz)
returns void
language plpgsql
as $$
begin
    with ahead as (
        delete from queen.backlog_changes where minute > p_minute returning *
    )
    insert into queen.backlog_changes as present (queue_id, minute, pending, processing)
    select queue_id, p_minute, sum(pending), sum(processing) from ahead group by queue_id
    on conflict (queue_id, minute)
    do update
    set pending = present.pending + excluded.pending,
        processing = present.processing + excluded.processing;
    delete from queen.backlog_minutes where minute > p_minute;

    delete from queen.group_lag_minutes where minute > p_minute;
    delete from queen.group_lag_periods where since > p_minute;
    update queen.group_lag_periods
    set until = p_minute
    where until > p_minute and until < 'infinity';
end
$$;
