-- delivery_size_v1: how many messages of a cursor's last delivery lie at or above the offset
-- p_head.
create or replace function queen.delivery_size_v1(p_cursor queen.log_consumers, p_head bigint)
returns bigint
language sql immutable
as $$
    select least(
        greatest(
            coalesce(
                p_cursor.batch_end,
                case when p_cursor.attempt_offset is not null then p_cursor.released_end end)
                - p_head + 1,
            0),
        case when p_cursor.lease_conflated then 1 end);
$$;
