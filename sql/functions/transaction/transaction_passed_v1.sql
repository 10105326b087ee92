-- transaction_passed_v1: settles the acks of messages that an earlier ack of their lease has passed.
--
-- Parameters: as of log_transaction_acks_v1
-- Returns:    the acks that are left
-- Tables, Locks: those of log_passed_collect_v1 and log_passed_take_v1
create or replace function queen.transaction_passed_v1(p_leases text[], p_pids uuid[], p_groups text[], p_workers text[],
                                                       p_restores boolean, inout p_hashes bytea[], inout p_statuses text[],
                                                       inout p_ends bigint[])
language plpgsql
as $$
declare
    v_passed record;
    v_rest record;
    v_at int;
begin
    perform queen.log_passed_collect_v1(p_leases || p_workers, p_pids, p_groups, p_restores);
    for v_passed in
        select u.ord::int as place, k as passed
        from queen.log_passed k
        join unnest(p_pids, p_groups, p_workers) with ordinality as u (pid, consumer_group, worker, ord)
            on u.pid = k.partition_id and u.consumer_group = k.consumer_group and u.worker in ('', k.worker_id)
        where k.worker_id = any (p_leases || p_workers) and k.hashes <> '{}'
    loop
        v_at := v_passed.place;
        select * into v_rest from queen.log_passed_take_v1(v_passed.passed, p_hashes[v_at], p_statuses[v_at]);
        p_hashes[v_at] := v_rest.p_hashes;
        p_statuses[v_at] := v_rest.p_statuses;
        p_ends[v_at] := null;
    end loop;
end
$$;
