-- dlq_retry_v1: dlq_move_v2 with onlyFailedGroup.
--
-- Returns:    as dlq_move_v2; off is that of the original
-- Algorithm:  a repeated call finds the row that carries its copy, unless the group has finished
--             that since.
-- Tables, Locks: those of dlq_retry_step_v1
create or replace function queen.dlq_retry_v1(
    p_id uuid,
    p_queue text,
    p_hash bytea,
    p_blob bytea,
    p_retry boolean,
    out result text,
    out off bigint
)
language plpgsql
as $$
begin
    -- Only the hash shows a new id here. The log does not have the hash of an earlier replay's id.
    perform queen.dlq_new_ids_check_v1(array[p_id])
    from queen.log_dlq d
    where d.id = p_id
      and d.transaction_id not like 'dlq:%'
      and p_hash <> queen.job_hash_at_v1(d.partition_id, d."offset");
    off := (select d."offset" from queen.log_dlq d where d.id = p_id);
    result := 'moved';
    if queen.dlq_retry_step_v1(
            queen.segments_by_id_v1(null, '{1}', array[p_hash]), array[p_blob], array[p_id], null)
    then
        return;
    end if;
    perform queen.await_standby_v1();
    off := (
        select (queen.message_shown_v1(j.partition_id, j."offset"))."offset"
        from queen.log_groups g
        join queen.log_jobs j on j.group_id = g.id and j.copied_at is not null and j.hash = p_hash
        where p_retry and g.queue_id = any (queen.queue_with_filters_v1(p_queue))
        limit 1
    );
    result := case when off is null then 'gone' else result end;
end
$$;
