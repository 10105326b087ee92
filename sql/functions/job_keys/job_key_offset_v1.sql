-- job_key_offset_v1: the offset of the job that a key points to; NULL = it is not in the log.
--
-- Parameters: p_jobs  the job partition of the key's queue
-- Tables:     those of log_txn_find_v1, push_receipt_v1 and push_fired_offset_v1 (read)
-- Locks:      none
create or replace function queen.job_key_offset_v1(p_key queen.job_keys, p_jobs uuid)
returns bigint
language plpgsql stable
as $$
declare
    v_offset bigint;
begin
    select hashes.found
    into v_offset
    from queen.log_txn_find_v1(
        p_jobs, array[p_key.hash],
        queen.log_offset_at_v1(p_jobs, p_key.due_at) + 1,
        null, null) as hashes;
    if not found and p_key.due_at > p_key.claimed_at
    then -- it may have been run before its time
        select queen.push_fired_offset_v1(p_jobs, p_key.hash, receipt.fired_at)
        into v_offset
        from queen.push_receipt_v1(
            p_key.queue,
            queen.push_digest_v1('Default', convert_from(p_key.txn, 'UTF8')),
            clock_timestamp()) as receipt
        where receipt.message_id = p_key.message_id;
    end if;
    return v_offset;
end
$$;
