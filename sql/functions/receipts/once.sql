-- once: inserts a job's receipt as part of the caller's transaction (README.md). Its signature
-- never changes.
--
-- Parameters: partitionId, offset, consumerGroup and transactionId of the popped message
-- Returns:    false if the job has a receipt already
-- Raises:     P0002 if the job can no longer run; 40001 if the receipt is newer than the
--             transaction's snapshot
-- Algorithm:  the job is looked up again after the insert, because it and its receipt may have
--             expired in between.
-- Tables:     job_receipts (insert), those of job_receipt_period_v1
-- Locks:      the new row; it waits for another transaction that has inserted the same
create or replace function queen.once(
    partition_id uuid, "offset" bigint, consumer_group text, transaction_id text
)
returns boolean
language plpgsql
security definer
set search_path = pg_catalog, pg_temp set jit = off
as $$
declare
    c_job constant record :=
        queen.job_receipt_period_v1(queen.job_partition_v1(partition_id), "offset");
    c_partition_id constant uuid := c_job.p_partition_id;
    c_period constant interval := c_job.period;
    c_now constant timestamptz := clock_timestamp();
begin
    if num_nulls(partition_id, "offset", consumer_group, transaction_id) > 0 then
        raise exception 'partition_id, offset, consumer_group and transaction_id are required'
            using errcode = '22023';
    end if;
    if c_period is not null then
        insert into queen.job_receipts (partition_id, "offset", created_at, check_at, digest)
        values (c_partition_id, "offset", c_now, c_now + c_period,
                substr(
                    sha256(
                        convert_to(
                            jsonb_build_array(consumer_group, transaction_id)::text, 'UTF8')),
                    1, 16))
        on conflict
        do nothing;
        if not found or (queen.job_receipt_period_v1(c_partition_id, "offset")).period is not null
        then
            return found;
        end if;
    end if;
    raise no_data_found
        using message = format(
            'job "%s" is not in this database: it was deleted, or its broker uses another one',
            left(transaction_id, 64));
end
$$;
