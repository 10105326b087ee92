-- log_ack_run_v1: how far a cursor can move beyond p_after without passing a message that the call
-- does not name.
--
-- Parameters: p_hashes      an id that occurs n times names its n lowest messages from p_low on
--             p_low, p_end  the open messages, inclusive
-- Returns:    an offset from p_after to p_end; p_after if a hash on the way is unknown
-- Tables:     those of log_hashes_v1
-- Locks:      none; the caller's snapshot counts
create or replace function queen.log_ack_run_v1(
    p_partition_id uuid, p_hashes bytea[], p_low bigint, p_end bigint, p_after bigint
)
returns bigint
language plpgsql stable
as $$
begin
    p_end := least(p_end, p_after + cardinality(p_hashes));
    return (
        select case
            when p_after < p_end and count(x.place) = p_end - p_low + 1
                then coalesce(
                    min(x.place) filter (where x.place > p_after and x.nth > x.named) - 1, p_end)
            else p_after
        end
        from (
            select o.place,
                   row_number() over (partition by o.hash order by o.place) as nth,
                   count(*) filter (where o.place is null) over (partition by o.hash) as named
            from (
                select u.hash, null::bigint as place
                from unnest(p_hashes) as u (hash)
                union all
                select t.hash, t.place
                from queen.log_txns_between_v1(p_partition_id, p_low, p_end) as t
            ) as o
        ) as x
    );
end
$$;
