-- transaction_whole_v1: commits the batches that a transaction acks whole.
--
-- Parameters: as of log_transaction_acks_v1; p_whole  their places; p_workers  the lease of each place
-- Raises:     QT002, as of log_transaction_acks_v1
-- Tables, Locks: those of log_ack_multi_v1
create or replace function queen.transaction_whole_v1(p_whole int[], p_pids uuid[], p_groups text[], p_workers text[], p_ends bigint[],
                                                      p_counts int[])
returns void
language plpgsql
as $$
declare
    v_refused int;
begin
    select min(m.ordinal) into v_refused
    from queen.log_ack_multi_v1(array(select p_pids[w] from unnest(p_whole) as w),
                                array(select p_groups[w] from unnest(p_whole) as w),
                                array(select p_ends[w] from unnest(p_whole) as w),
                                array(select p_workers[w] from unnest(p_whole) as w),
                                array(select p_counts[w] from unnest(p_whole) as w)) as m
    where not m.ok;
    if v_refused is not null then
        perform queen.transaction_ack_refuse_v1(p_whole[v_refused], 'invalid');
    end if;
end
$$;
