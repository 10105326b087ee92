-- log_late_ack_v1: notes that an ack was refused after a lease of this cursor had expired.
--
-- Such a consumer is alive, which lets why tell a slow one from one that crashes. The cursor may have another
-- lease by now, so any refused lease id counts while the expiry is on record.
-- Parameters: p_worker  the ack's lease id
-- Tables:     log_consumers (update)
-- Locks:      the log_consumers row FOR NO KEY UPDATE SKIP LOCKED: never waits.
create or replace function queen.log_late_ack_v1(p_partition_id uuid, p_group text, p_worker text)
returns void
language plpgsql
set enable_seqscan = off
set enable_bitmapscan = off
as $$
begin
    update queen.log_consumers c
    set expiries_since_late_ack = 0
    where c.ctid = (
        select x.ctid from queen.log_consumers x
        where x.ctid = (select r.place from queen.log_cursor_row_v1(p_partition_id, p_group) as r)
          and x.batch_end is not null and x.expiries_since_late_ack is distinct from 0
          and not queen.lease_is_held_v1(x, p_worker, clock_timestamp())
          and (x.worker_id = p_worker or (x.expiries).total > 0 or (x.lease_conflated and x.attempt_count > 1))
        for no key update skip locked);
end
$$;
