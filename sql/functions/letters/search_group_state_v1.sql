-- search_group_state_v1: what has become of a message in a group that has no dead letter of it.
--
-- Parameters: p_committed, p_cursor  from log_cursors_v1
--             p_removed     retention has removed the message
--             p_too_early   it was pushed before the time at which the group's cursors started
-- Returns:    the status that message_status_v1 gives for this cursor alone, or one of two finer
--             ones:
--             retrying  it is pending, and it was the one that failed or its lease has expired
--             skipped   the group has passed it or will pass it, without consuming it
-- Algorithm:  a cursor records only its last skips, but it counts what it consumed. A message that
--             is too early and still among the last total_consumed ones was reached by a seek. The
--             count says nothing about a cursor that positions have moved. Only they and claims of
--             rows raise its generation above total_consumed / 32.
-- Tables:     none; without a partition, message_status_v1 finds no dead letter of another group
create or replace function queen.search_group_state_v1(
    p_offset bigint,
    p_committed bigint,
    p_cursor queen.log_consumers,
    p_now timestamptz,
    p_removed boolean,
    p_too_early boolean
)
returns text
language sql stable
as $$
    select case
        when p_cursor.set_aside @> p_offset then 'skipped'
        when s.status = 'pending' and p_removed then 'skipped'
        when s.status = 'pending'
            and (p_offset <= p_cursor.batch_end
                 or (p_offset = p_cursor.released_offset
                     and p_cursor.released_signal in ('failed', 'retry')
                     and p_cursor.attempt_count > 0))
            then 'retrying'
        when s.status <> 'completed' then s.status
        when p_cursor.skips @> p_offset or p_cursor.given_up @> p_offset then 'skipped'
        when p_cursor.generation > s.consumed / 32 and p_cursor.jobs_floor is null then 'completed'
        when s.consumed = 0 or (p_too_early and p_offset <= p_committed - s.consumed) then 'skipped'
        else 'completed'
    end
    from (
        select queen.message_status_v1(
                   null, p_offset, p_committed, array[p_committed + 1],
                   case
                       when queen.lease_is_live_v1(p_cursor, p_now) then array[p_cursor.batch_end]
                   end) as status,
               coalesce(p_cursor.total_consumed, 0) as consumed
        offset 0
    ) as s;
$$;
