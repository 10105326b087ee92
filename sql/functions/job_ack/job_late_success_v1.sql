-- job_late_success_v1: completes a job that has ended as a failure, because an ack says that it
-- succeeded.
--
-- Parameters: p_worker  the ack's lease id; '' = none, which completes nothing.
--             p_hash  of its transaction id; NULL = any
-- Algorithm:  some consumers ack every job after their handler, also one that it has nacked. So the
--             job must have had a lease that counts for maxDeliveries as expired, and the ack must
--             not come from the lease whose nack has ended it.
--             A dead letter that is being replayed or purged is left to that call.
-- Tables:     log_dlq, log_jobs (delete), count_changes (insert), those of job_hash_at_v1,
--             job_attempt_add_v1 and flow_offsets_settle_v1
-- Locks:      the dead letters FOR UPDATE SKIP LOCKED; the caller holds the job's row, if it has
--             one
create or replace function queen.job_late_success_v1(
    p_queue queen.queues,
    p_group_id bigint,
    p_partition_id uuid,
    p_group text,
    p_worker text,
    p_offset bigint,
    p_hash bytea,
    p_result bytea
)
returns void
language plpgsql
as $$
declare
    c_letters constant uuid[] := array(
        select l.id from queen.job_letters_at_v1(p_group, p_partition_id, p_offset, p_offset) as l
    );
    v_job queen.log_jobs;
    v_nacked_by text; -- as log_dlq.lease_id
    v_letter queen.log_dlq;
begin
    select *
    into v_job
    from queen.job_row_v1(p_group_id, p_partition_id, p_offset);
    if c_letters <> '{}' then
        select *
        into v_letter
        from queen.log_dlq d
        where d.id = any (c_letters)
        order by d.failed_at desc
        limit 1
        for update skip locked;
        if not found then
            return;
        end if;
        select v_letter.lease_id,
               coalesce(v_letter.attempts, v_letter.retry_count + 1),
               v_letter.retry_count
        into v_nacked_by, v_job.attempts, v_job.failures;
    elsif v_job.reason <> 'completed' and v_job.expiries > 0 then
        v_nacked_by := coalesce(v_job.worker_id, '');
    else
        return;
    end if;
    v_job.hash := coalesce(v_job.hash, queen.job_hash_at_v1(p_partition_id, p_offset), p_hash);
    if v_nacked_by is null
        or p_worker in ('', v_nacked_by)
        or not queen.job_has_hash_v1(v_job, p_hash)
    then
        return;
    end if;
    delete from queen.log_dlq d
    where d.id = any (array(
                  select x.id
                  from queen.log_dlq x
                  where x.id = any (c_letters)
                  for update skip locked
              ));
    delete from queen.log_jobs j
    where j.group_id = p_group_id
      and j.partition_id = p_partition_id
      and j."offset" = p_offset
      and j.reason is not null;
    select p_group_id, p_partition_id, p_offset, a.started_at,
           coalesce(v_job.created_at, v_letter.created_at),
           a.copied_at
    into v_job.group_id, v_job.partition_id, v_job."offset", v_job.leased_at, v_job.created_at,
         v_job.copied_at
    from (select) as one
    left join (
        select *
        from queen.job_attempts_v1(p_group_id, p_partition_id, p_offset)
        limit 1
    ) as a on true;
    perform queen.job_attempt_add_v1(p_queue, v_job, 'completed', null, p_result);
    insert into queen.count_changes (group_id, messages) values (p_group_id, 1);
    perform queen.flow_offsets_settle_v1(p_partition_id, array[p_offset], array[p_offset]);
end
$$;
