-- sqs_keys_forget_v1: deletes the deduplication keys of a FIFO queue.
--
-- Algorithm:  a key that is locked belongs to a send that has not ended, and stays until it
--             expires.
-- Tables:     sqs_keys (delete)
-- Locks:      those rows, never waiting
create or replace function queen.sqs_keys_forget_v1(p_queue_id uuid)
returns void
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
begin
    delete from queen.sqs_keys k
    where k.ctid = any (array(
                  select x.ctid
                  from queen.sqs_keys x
                  where x.queue_id = p_queue_id
                  for update skip locked
              ));
end
$$;
