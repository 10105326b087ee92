-- job_retry_acked_v1: the offset of the retry that an ack of an ordered cursor is about; NULL = it
-- is about the cursor's batch.
--
-- Parameters: p_cursor  locked; p_worker  the ack's lease id; '' = none
-- Algorithm:  if retention has deleted the row, -1 stands in: it is committed and deleted, and has
--             no row or dead letter. A real offset could have those of another message.
-- Tables:     log_jobs (read)
-- Locks:      none
create or replace function queen.job_retry_acked_v1(
    p_cursor queen.log_consumers, p_worker text, p_hashes bytea[]
)
returns bigint
language plpgsql
as $$
declare
    v_job queen.log_jobs;
begin
    if not queen.lease_is_retry_v1(p_cursor) or p_worker not in ('', p_cursor.worker_id) then
        return case
            when p_cursor.released_signal = 'job' and p_cursor.released_worker = p_worker
                then p_cursor.released_offset
        end;
    end if;
    select * into v_job from queen.jobs_leased_v1(p_cursor.worker_id) limit 1;
    if p_worker = ''
        and not queen.lease_is_live_v1(p_cursor, clock_timestamp())
        and (v_job.hash = any (p_hashes)) is not true
    then
        return null;
    end if;
    return coalesce(v_job."offset", -1);
end
$$;
