-- ack_deliver_singly_v1: after a nack of ack_unclear_v1, has the rest of its batch delivered one
-- message at a time. The next nack can then mean only one.
--
-- Parameters: p_cursor  locked, as it was before the ack
-- Tables:     log_consumers (update)
-- Locks:      none; the caller holds the cursor
create or replace function queen.ack_deliver_singly_v1(p_cursor queen.log_consumers)
returns void
language plpgsql
as $$
declare
    c_end constant bigint := coalesce(p_cursor.batch_end, p_cursor.released_end);
    v_expiries queen.lease_expiries := p_cursor.expiries;
begin
    if v_expiries.head is null then
        v_expiries := row(p_cursor.committed + 1, 0, 0, null, false, null, null);
    end if;
    v_expiries.unclear_upto := greatest(v_expiries.unclear_upto, c_end);
    update queen.log_consumers consumer
    set expiries = v_expiries,
        shelved = queen.log_unshelve_v1(row(consumer.*))
    where consumer.ctid = (
              select cursor_row.place
              from queen.log_cursor_row_v1(p_cursor.partition_id, p_cursor.consumer_group)
                  as cursor_row
          )
      and consumer.committed < c_end;
end
$$;
