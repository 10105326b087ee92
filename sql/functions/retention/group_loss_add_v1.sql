-- group_loss_add_v1: adds to the messages that limits and truncations have taken from a group.
--
-- Parameters: p_oldest        when the first of them was pushed
--             p_missed_since  since when the group could have taken them as jobs; NULL = it could
--                 not, or why_no_worker_v1 has had time to see them
--             p_truncated     a forced truncation deletes them
-- Tables:     group_losses (insert, update), queues, queue_sources, log_groups (read)
-- Locks:      that row. The caller has passed age_limits_turn_v1, so these rows need no order.
create or replace function queen.group_loss_add_v1(
    p_queue_id uuid,
    p_group_id bigint,
    p_messages bigint,
    p_oldest timestamptz,
    p_missed_since timestamptz default null,
    p_truncated boolean default false
)
returns void
language plpgsql
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    v_filtered queen.log_groups;
begin
    -- What a filtered group has not judged yet counts as its own loss.
    select member.*
    into v_filtered
    from queen.queues hidden
    join queen.queue_sources link on link.reader_id = hidden.id
    cross join lateral queen.log_group_v1(hidden.id, hidden.filter_group) as member
    where hidden.filter_of = p_queue_id and link.group_id = p_group_id;
    if found then
        select v_filtered.queue_id, v_filtered.id into p_queue_id, p_group_id;
    end if;

    insert into queen.group_losses as loss
    values (p_queue_id, p_group_id, p_messages, p_oldest, c_now, p_missed_since,
            case when p_missed_since is not null then c_now end,
            case when p_truncated then p_messages end)
    on conflict (queue_id, group_id)
    do update
    set messages = loss.messages + p_messages,
        truncated = coalesce(loss.truncated + excluded.truncated, loss.truncated,
                             excluded.truncated),
        oldest = least(loss.oldest, p_oldest),
        lost_at = c_now,
        missed_since = case
            when loss.missed_at > c_now - queen.missed_jobs_window_v1() then loss.missed_since
            else p_missed_since
        end,
        missed_at = coalesce(excluded.missed_at, loss.missed_at);
end
$$;
