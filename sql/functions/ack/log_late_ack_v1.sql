-- log_late_ack_v1: notes that an ack was refused after a lease of this cursor had expired.
--
-- Such a consumer is alive, which lets why tell a slow one from one that crashes. The cursor may
-- have another lease by now, so any refused lease id counts while the expiry is on record.
-- Parameters: p_partition_id  may be that of a job
--             p_workers  the lease ids that the ack names
-- Tables:     log_consumers (update), those of job_late_ack_v1
-- Locks:      the log_consumers row FOR NO KEY UPDATE SKIP LOCKED, those of job_late_ack_v1: never
--             waits.
create or replace function queen.log_late_ack_v1(
    p_partition_id uuid, p_group text, p_workers text[]
)
returns void
language plpgsql
as $$
declare
    c_id constant uuid := queen.job_partition_v1(p_partition_id);
begin
    perform queen.job_late_ack_v1(
        queen.log_group_id_v1(k.queue_id, p_group),
        c_id,
        case
            when c_id <> p_partition_id then array[queen.job_offset_v1(p_partition_id)]
            when queen.lease_is_retry_v1(row(c.*))
                then array(select j."offset" from queen.jobs_leased_v1(c.worker_id) as j)
        end)
    from queen.log_cursor_v1(c_id, p_group) as c, queen.log_catalog_v1(c_id) as k
    where c.jobs_floor is not null;
    update queen.log_consumers c
    set expiries_since_late_ack = 0
    where c.ctid = (
              select x.ctid
              from queen.log_consumers x
              where x.ctid = (
                        select r.place from queen.log_cursor_row_v1(p_partition_id, p_group) as r
                    )
                and x.batch_end is not null
                and not queen.lease_is_retry_v1(x)
                and x.expiries_since_late_ack is distinct from 0
                and case
                    when x.worker_id = any (p_workers)
                        then not queen.lease_is_live_v1(x, clock_timestamp())
                    else (x.expiries).total > 0 or (x.lease_conflated and x.attempt_count > 1)
                end
              for no key update skip locked
          );
end
$$;
