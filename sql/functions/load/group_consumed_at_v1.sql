-- group_consumed_at_v1: when a group last consumed a message of a partition; NULL = never.
--
-- Algorithm:  the ack of a job leaves its cursor alone, so the workers report its time.
-- Tables:     group_activity, those of job_cursor_is_v1 (read)
-- Locks:      none
create or replace function queen.group_consumed_at_v1(
    p_group_id bigint, p_cursor queen.log_consumers
)
returns timestamptz
language plpgsql stable
as $$
begin
    if queen.job_cursor_is_v1(p_cursor.partition_id, p_cursor.consumer_group) then
        return (
            select activity.job_acked_at
            from queen.group_activity activity
            where activity.group_id = p_group_id
        );
    end if;
    return queen.cursor_consumed_at_v1(p_cursor, statement_timestamp());
end
$$;
