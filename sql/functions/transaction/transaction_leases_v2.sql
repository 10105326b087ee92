-- transaction_leases_v2: under which lease a transaction acks each of its cursors.
--
-- Parameters: as of log_transaction_acks_v2 and transaction_cursors_v2
--             p_now  when the cursors were locked
-- Returns:    p_holders  by place: the acks' own lease; else the cursor's live holder, if the
--                 request names it; else the lease whose last call this one may repeat; else ''.
--                 NULL = a job, or all of its acks were in log_passed.
--             p_whole    the places whose acks complete the holder's whole batch
-- Tables:     those of transaction_names_batch_v1
-- Raises:     QT002, as of log_transaction_acks_v2
create or replace function queen.transaction_leases_v2(
    p_leases text[],
    p_acks queen.cursor_acks[],
    p_jobs boolean[],
    p_cursors queen.log_consumers[],
    p_named boolean[],
    p_repeats boolean[],
    p_now timestamptz,
    out p_holders text[],
    out p_whole int[]
)
language plpgsql
as $$
declare
    v_cursor queen.log_consumers;
begin
    p_holders := '{}';
    p_whole := '{}';
    for i in 1 .. cardinality(p_acks) loop
        continue when p_jobs[i];
        v_cursor := p_cursors[i];
        p_holders[i] := case
            when p_acks[i].statuses = '' then null
            when p_acks[i].worker <> '' then p_acks[i].worker
            when p_named[i] and queen.lease_is_live_v1(v_cursor, p_now) then v_cursor.worker_id
            else ''
        end;
        if p_holders[i] <> '' and not queen.lease_is_held_v1(v_cursor, p_holders[i], p_now) then
            perform queen.transaction_ack_refuse_v1(i, 'invalid');
        end if;
        if p_holders[i] <> ''
            and v_cursor.committed < v_cursor.attempt_offset
            and coalesce(
                p_acks[i].batch_end = v_cursor.batch_end,
                queen.transaction_names_batch_v1(p_acks[i], v_cursor))
        then
            p_whole := p_whole || i;
        end if;
        if p_holders[i] = '' and p_repeats[i] then
            p_holders[i] := v_cursor.released_worker;
        end if;
    end loop;
    if cardinality(p_leases) > 0 and '' = any (p_holders) then
        perform queen.transaction_ack_refuse_v1(array_position(p_holders, ''), 'invalid')
        from unnest(p_acks) as a
        having queen.transaction_lease_lost_v1(
                  p_leases, array_agg(a.partition_id), array_agg(a.consumer_group), 0);
    end if;
end
$$;
