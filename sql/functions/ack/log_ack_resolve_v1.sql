-- log_ack_resolve_v1: which messages the ids of an ack mean.
--
-- Parameters: p_cursor       the locked cursor
--             p_low, p_high  the open messages, inclusive; p_high NULL = no upper end
--             p_leased       the call names its lease
--             p_hashes, p_statuses, p_given  aligned; p_given as of ack_given_v1
-- Returns:    signal, signal_offset: the lowest failed, retry or dlq; at one offset dlq > failed >
--             retry
--             upto: the highest completed offset below the signal
--             named: how many messages up to there the call is sure to name
--             lists: noopHashes, staleHashes and unresolvedHashes; and doubted, if an id that is
--             open in the batch was taken for a repeat; and misplaced, as of ack_fit_v1
--             dead: the signal's token, as a list
--             offsets: by item; NULL = no open message
--             names: by item, its key if its offset is obeyed, and otherwise its hash
--             gap: a result of log_hash_gap_v1. Those purged hashes could change all of the above.
-- Algorithm:  an item means the message at its offset, if that has its id.
--             Otherwise an id means its lowest open message, unless log_ack_drop_repeats_v1
--             objects. A batch has each id once, except that in a conflated one, the id of the
--             newest message means that message.
--             Only ids without an open message are looked for below p_low.
-- Tables:     log_partitions and those of log_hashes_v1 and log_hash_gap_v1 (read)
-- Locks:      none. The function is stable, so that no purge comes between the search and the check
--             for gaps.
create or replace function queen.log_ack_resolve_v1(
    p_cursor queen.log_consumers,
    p_low bigint,
    p_high bigint,
    p_leased boolean,
    p_hashes bytea[],
    p_statuses text[],
    p_given bigint[],
    out signal text,
    out signal_offset bigint,
    out upto bigint,
    out lists jsonb,
    out dead jsonb,
    out gap jsonb,
    out named bigint,
    out offsets bigint[],
    out names bytea[]
)
language plpgsql stable
as $$
declare
    c_id constant uuid := p_cursor.partition_id;
    -- the largest pop: purged hashes are restored this far from the cursor
    c_batch constant int := 10000;
    c_recent constant int := 1000; -- settled messages that an ack without a lease may be repeating
    -- the end of the last delivery
    c_end constant bigint := coalesce(p_high, p_cursor.batch_end, p_cursor.released_end, p_low - 1);
    c_keys constant bytea[] := queen.ack_keys_v1(p_hashes, p_given);
    c_stored constant bigint[] := queen.ack_offsets_stored_v1(c_id, p_given);
    v_purged bigint; -- txns_start
    v_reach bigint;
    v_newest bytea; -- hash of a conflated batch's message
    v_offsets bigint[]; -- by item; NULL = no open message
    v_fit record;
    v_fitting bigint[]; -- by item; NULL = it goes by its id
    v_by_id boolean := true; -- some item does
    v_top bigint;
    v_distinct int;
    v_needed bigint; -- the result depends on the open messages up to here,
    v_back bigint; -- and on the settled ones from here on
    v_checked bigint[];
    v_missing bytea[];
    v_settled bytea[];
    v_aside bytea[]; -- keys of the items whose messages are set aside
begin
    lists := '{"noopHashes":[],"staleHashes":[],"unresolvedHashes":[]}';

    -- 1. Read how far hashes are purged, and the hash of a conflated batch's message.
    select partition.txns_start, least(greatest(p_low, partition.log_start) + c_batch - 1, p_high)
    into v_purged, v_reach
    from queen.log_partition_v1(c_id) as partition;
    if p_cursor.lease_conflated and c_end >= p_low then
        v_newest := (select txn.hash from queen.log_txns_between_v1(c_id, c_end, c_end) as txn);
        gap := queen.log_hash_gap_v1(c_id, c_end, c_end, c_end);
    end if;

    -- 2. Find the open message of each id.
    if v_newest = all (p_hashes) then
        v_offsets := array_fill(c_end, array[cardinality(p_hashes)]);
    else
        select array_agg(
                   case when item.hash = v_newest then c_end else located.found end
                   order by item.ord),
               max(located.found), count(distinct located.found)
        into v_offsets, v_top, v_distinct
        from unnest(p_hashes) with ordinality as item (hash, ord)
        -- never a nested loop
        full join queen.log_txn_find_v1(c_id, p_hashes, p_low, p_high, p_since => null) as located
        using (hash);
        v_needed := case
            when v_distinct = cardinality(p_hashes) then v_top
            else greatest(v_top, c_end)
        end;
    end if;

    -- 2a. Obey the offsets that fit. No look-up by id finds such an item under its name.
    names := p_hashes;
    if c_stored = v_offsets then
        v_fitting := c_stored;
        names := case c_stored
            when p_given then c_keys
            else queen.ack_keys_v1(p_hashes, c_stored)
        end;
    elsif c_stored is not null then
        v_fit := queen.ack_fit_v1(c_id, p_hashes, c_stored, v_offsets, p_low);
        gap := coalesce(gap, v_fit.gap);
        if v_fit.misplaced then
            lists := lists || '{"misplaced":true}';
        end if;
        if array_remove(v_fit.fitting, null) <> '{}' then
            v_fitting := v_fit.fitting;
            names := queen.ack_keys_v1(p_hashes, v_fitting);
        end if;
    end if;
    if v_fitting <> v_offsets then
        select array_agg(meant.off order by meant.ord), max(meant.off), count(distinct meant.off),
               case when bool_or(meant.doubted) then lists || '{"doubted":true}' else lists end
        into v_offsets, v_top, v_distinct, lists
        from (
            select item.ord,
                   item.fitting < p_low and item.lowest <= p_cursor.batch_end as doubted,
                   case
                       when item.fitting is null then item.lowest
                       when item.fitting >= p_low and (item.fitting > p_high) is not true
                           then item.fitting
                   end as off
            from unnest(v_fitting, v_offsets) with ordinality as item (fitting, lowest, ord)
        ) as meant;
    end if;
    if v_fitting is not null then
        v_by_id := array_position(v_fitting, null) is not null;
    end if;

    -- 2b. A set-aside message is settled. No lease holds one.
    if p_cursor.set_aside is not null and not p_leased then
        select array_agg(kept.off order by item.ord), max(kept.off), count(distinct kept.off),
               array_agg(item.key) filter (where p_cursor.set_aside @> item.off)
        into v_offsets, v_top, v_distinct, v_aside
        from unnest(c_keys, v_offsets) with ordinality as item (key, off, ord)
        cross join lateral (
            select case when not p_cursor.set_aside @> item.off then item.off end as off
        ) as kept;
    end if;

    -- 3. Without a lease id, drop the items that may repeat the ack of an earlier batch. A call
    -- that names exactly the next delivered messages needs no such check. A redelivery that no
    -- failure caused is trusted like a lease, or a doubtful id would bring it back for ever.
    if v_top is not null
        and v_by_id
        and not p_leased
        and not (v_top <= c_end
                 and v_distinct = cardinality(p_hashes)
                 and v_distinct = v_top - p_low + 1)
        and (p_cursor.attempt_count > p_cursor.batch_retry_count + 1
             and v_top <= p_cursor.batch_end) is not true
    then
        v_back := p_low - c_recent - least(cardinality(p_hashes), c_batch);
        v_checked := queen.log_ack_drop_repeats_v1(
            c_id, names, p_statuses, v_offsets, v_back, p_low, least(c_end, v_reach));
        if v_checked is not null then
            if exists (
                    select
                    from unnest(v_offsets, v_checked) as item (off, kept)
                    where item.kept is null and item.off <= p_cursor.batch_end
                )
            then
                lists := lists || '{"doubted":true}';
            end if;
            v_offsets := v_checked;
            v_needed := greatest(v_top, c_end);
        end if;
    end if;

    -- 4. Find the lowest nack, and the highest completed offset below it.
    offsets := v_offsets;
    select case when item.status in ('retry', 'dlq') then item.status else 'failed' end,
           item.off,
           jsonb_build_array(encode(item.key, 'hex'))
    into signal, signal_offset, dead
    from unnest(c_keys, p_statuses, v_offsets) as item (key, status, off)
    where item.off is not null and item.status is distinct from 'completed'
    order by item.off, case item.status when 'dlq' then 1 when 'retry' then 3 else 2 end
    limit 1;
    select max(item.off)
               filter (where item.status = 'completed' and (item.off < signal_offset) is not false),
           array_agg(item.hash) filter (where item.off is null),
           case
               when count(item.off) > v_distinct then 0
               else count(item.off) filter (where (item.off < signal_offset) is not false)
           end
    into upto, v_missing, named
    from unnest(names, p_statuses, v_offsets) as item (hash, status, off);

    -- 5. Sort the ids without an open message into settled and unknown ones.
    if v_missing is not null then
        v_settled := array(
            select located.hash
            from queen.log_txn_find_v1(
                c_id, v_missing, least(v_purged, p_low - c_batch), p_low - 1,
                p_since => null) as located
            where v_by_id -- otherwise nothing is searched
        );
        select lists || jsonb_object_agg(list.name, list.hashes)
        into lists
        from (
            select case
                       when not coalesce(
                               item.fitting < p_low, item.hash in (select unnest(v_settled)))
                           and (item.key = any (v_aside)) is not true
                           then 'unresolvedHashes'
                       when item.status = 'completed' then 'noopHashes'
                       else 'staleHashes'
                   end as name,
                   jsonb_agg(encode(item.key, 'hex') order by item.ord) as hashes
            from unnest(p_hashes, c_keys, p_statuses, v_offsets, v_fitting)
                with ordinality as item (hash, key, status, off, fitting, ord)
            where item.off is null
            group by 1
        ) as list;
    end if;

    -- 6. Report purged hashes that could change the result. The likeliest places come first: once
    -- the ids are found, nothing more is restored.
    if gap is null and v_needed is not null and v_purged > least(p_low, v_back) then
        gap := coalesce(
            queen.log_hash_gap_v1(c_id, p_low, least(v_needed, v_reach), p_low),
            queen.log_hash_gap_v1(c_id, v_back, p_low - 1, p_low));
    end if;
    if gap is null and lists -> 'unresolvedHashes' <> '[]' then
        gap := coalesce(
            queen.log_hash_gap_v1(c_id, p_low - c_recent, p_low - 1, p_low),
            queen.log_hash_gap_v1(c_id, p_low, v_reach, p_low),
            queen.log_hash_gap_v1(c_id, p_low - c_batch, p_low - 1, p_low));
    end if;
end
$$;
