-- transaction_isolate_v1: has the open messages of a batch delivered singly, after a transaction
-- was rolled back for completing one behind a retry.
--
-- Algorithm:  the rollback has not counted the failure, so the same batch would fail in the same
--             way for ever. A single message has none behind it.
-- Tables:     log_consumers (update)
-- Locks:      the cursor FOR NO KEY UPDATE SKIP LOCKED: never waits.
create or replace function queen.transaction_isolate_v1(p_partition_id uuid, p_group text)
returns void
language plpgsql
as $$
begin
    update queen.log_consumers consumer
    set single_offsets = int8range(consumer.committed, consumer.batch_end, '(]')
    where consumer.ctid = (
              select cursor.ctid
              from queen.log_consumers as cursor
              where cursor.ctid
                        = (select place from queen.log_cursor_row_v1(p_partition_id, p_group))
                and cursor.batch_end > cursor.committed
              for no key update skip locked
          );
end
$$;
