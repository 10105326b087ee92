-- lease_messages_v1: how many unsettled messages of a cursor's live lease lie at or above the
-- offset p_from. A move of the cursor to that offset delivers them again.
create or replace function queen.lease_messages_v1(
    p_cursor queen.log_consumers, p_from bigint, p_now timestamptz
)
returns bigint
language sql immutable
as $$
    select case
        when queen.lease_is_live_v1(p_cursor, p_now)
            then queen.delivery_size_v1(p_cursor, greatest(p_cursor.committed + 1, p_from))
        else 0
    end;
$$;
