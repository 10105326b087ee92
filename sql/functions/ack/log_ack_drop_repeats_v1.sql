-- log_ack_drop_repeats_v1: keeps a repeated ack without a lease id from settling a later message
-- that has the same id.
--
-- Parameters: p_hashes, p_statuses, p_offsets  aligned: the items, and the lowest open message of
--                 each; NULL = none
--             p_back        an id is in doubt if a settled message from here on has it
--             p_low, p_end  the open messages that were delivered, inclusive
-- Returns:    p_offsets, with NULL for the items that count as repeats; NULL if no id is in doubt
-- Algorithm:  an id in doubt means its open message only if that passes no message that the call
--             does not name.
--             If no other id is open, the whole call may be a repeat, so its items count all or not
--             at all.
-- Tables:     those of log_hashes_v1
-- Locks:      none; the caller's snapshot counts
create or replace function queen.log_ack_drop_repeats_v1(
    p_partition_id uuid,
    p_hashes bytea[],
    p_statuses text[],
    p_offsets bigint[],
    p_back bigint,
    p_low bigint,
    p_end bigint
)
returns bigint[]
language plpgsql stable
as $$
declare
    v_doubts boolean[];
    v_sure bigint;
    v_all_in_doubt boolean;
    v_run bigint;
begin
    v_doubts := array(
        select u.hash in (
            select f.hash
            from queen.log_txn_find_v1(p_partition_id, p_hashes, p_back, p_low - 1, null) as f
        )
        from unnest(p_hashes) with ordinality as u (hash, ord)
        order by u.ord
    );
    select coalesce(max(u.off) filter (where not u.doubt and u.status = 'completed'), p_low - 1),
           every(u.doubt)
    into v_sure, v_all_in_doubt
    from unnest(p_statuses, p_offsets, v_doubts) as u (status, off, doubt)
    where u.off is not null
    having bool_or(u.doubt);
    if not found then
        return null;
    end if;

    v_run := queen.log_ack_run_v1(p_partition_id, p_hashes, p_low, p_end, v_sure);
    if v_all_in_doubt and v_run - v_sure < cardinality(array_positions(v_doubts, true)) then
        v_run := v_sure;
    end if;
    return array(
        select case when not u.doubt or u.off <= v_run then u.off end
        from unnest(p_offsets, v_doubts) with ordinality as u (off, doubt, ord)
        order by u.ord
    );
end
$$;
