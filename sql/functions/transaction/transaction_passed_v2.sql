-- transaction_passed_v2: settles the acks of messages that an earlier ack of their lease has
-- passed.
--
-- Parameters: as of log_transaction_acks_v2
-- Returns:    the acks that are left
-- Tables, Locks: those of log_passed_collect_v1 and log_passed_take_v2
create or replace function queen.transaction_passed_v2(
    p_leases text[], p_restores boolean, inout p_acks queen.cursor_acks[]
)
language plpgsql
as $$
declare
    c_leases constant text[] := p_leases || array(select a.worker from unnest(p_acks) as a);
    v_passed record;
begin
    perform queen.log_passed_collect_v1(
        c_leases, array_agg(a.partition_id), array_agg(a.consumer_group), p_restores)
    from unnest(p_acks) as a;
    for v_passed in
        select u.place, k as passed
        from queen.log_passed k
        join unnest(p_acks) as u
            on u.partition_id = k.partition_id
            and u.consumer_group = k.consumer_group
            and u.worker in ('', k.worker_id)
        where k.worker_id = any (c_leases) and k.hashes <> '{}'
    loop
        p_acks[v_passed.place] := queen.log_passed_take_v2(
            v_passed.passed, p_restores, p_acks[v_passed.place]);
    end loop;
end
$$;
