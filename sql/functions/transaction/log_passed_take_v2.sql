-- log_passed_take_v2: accepts the completed acks of messages that an earlier ack under the same
-- lease has passed.
--
-- Parameters: p_ack  one cursor's acks; p_restores  as of log_ack_by_hash_v1
-- Returns:    the other acks
-- Raises:     QT006 with a gap of log_hash_gap_v1 as DETAIL
-- Algorithm:  an ack whose offset fits takes only that message. The others take the lowest ones
--             that are left of their ids.
-- Tables:     log_passed (update), those of ack_fit_v1
-- Locks:      the log_passed row; the caller holds the cursor
create or replace function queen.log_passed_take_v2(
    p_passed queen.log_passed, p_restores boolean, inout p_ack queen.cursor_acks
)
language plpgsql
as $$
declare
    c_hashes constant bytea[] := array(
        select substring(p_ack.hashes from start for 16)
        from generate_series(1, length(p_ack.hashes), 16) as start
    );
    c_given constant bigint[] := queen.ack_given_v1(p_ack.errors);
    c_stored constant bigint[] := queen.ack_offsets_stored_v1(p_ack.partition_id, c_given);
    v_fit record;
    v_fitting bigint[];
    v_taken bigint[]; -- places in p_ack
    v_gone bigint[]; -- places in p_passed
    v_given bigint[];
begin
    -- 1. Check the offsets. A passed message may be deleted by now, so its record counts too.
    -- Any other deleted message of the lease has had its ack, whose repeat must take nothing.
    if c_given is not null and p_passed.offsets is not null then
        v_fit := queen.ack_fit_v1(
            p_ack.partition_id, c_hashes, c_stored,
            array(
                select case
                    when (item.hash, item.given)
                        in (select * from unnest(p_passed.hashes, p_passed.offsets))
                        then item.given
                end
                from unnest(c_hashes, c_stored) as item (hash, given)
            ),
            p_passed.offsets[1],
            p_trusted => multirange(p_passed.lease_offsets) - (
                select range_agg(int8range(place, place, '[]'))
                from unnest(p_passed.offsets) as place
            ));
        if v_fit.gap is not null and p_restores then
            raise exception 'purged hashes'
                using errcode = 'QT006', detail = jsonb_build_array(v_fit.gap)::text;
        end if;
        v_fitting := v_fit.fitting;
    end if;

    -- 2. Pair the acks with passed messages.
    with acks as (
        select item.ord, queen.ack_key_v1(item.hash, item.fitting) as name
        from unnest(c_hashes, v_fitting, string_to_array(p_ack.statuses, null))
            with ordinality as item (hash, fitting, letter, ord)
        where item.letter = 'c'
    ), passed as (
        select message.ord, message.off,
               case
                   when queen.ack_key_v1(message.hash, message.off) in (select name from acks)
                       then queen.ack_key_v1(message.hash, message.off)
                   else message.hash
               end as name
        from unnest(p_passed.hashes, p_passed.offsets) with ordinality as message (hash, off, ord)
    ), pairs as materialized (
        select ack.ord as taken, message.ord as gone
        from (select *, row_number() over (partition by name order by ord) as nth from acks) as ack
        -- never a nested loop
        full join (
            select *, row_number() over (partition by name order by off) as nth from passed
        ) as message using (name, nth)
    )
    select array_agg(taken), array_agg(gone)
    into v_taken, v_gone
    from pairs
    where taken is not null and gone is not null;
    p_ack.batch_end := null;
    if v_taken is null then
        return;
    end if;

    -- 3. Remove the pairs from both sides.
    select coalesce(string_agg(item.hash, '' order by item.ord), ''),
           coalesce(string_agg(item.letter, '' order by item.ord), ''),
           array_agg(item.given order by item.ord)
    into p_ack.hashes, p_ack.statuses, v_given
    from unnest(c_hashes, c_given, string_to_array(p_ack.statuses, null))
        with ordinality as item (hash, given, letter, ord)
    where item.ord not in (select unnest(v_taken));
    if c_given is not null then
        p_ack.errors := p_ack.errors || jsonb_build_object('offsets', v_given::text);
    end if;
    update queen.log_passed k
    set (hashes, offsets) = (
            select coalesce(array_agg(message.hash), '{}'),
                   case when k.offsets is not null then coalesce(array_agg(message.off), '{}') end
            from unnest(k.hashes, k.offsets) with ordinality as message (hash, off, ord)
            where message.ord not in (select unnest(v_gone))
        )
    where (k.worker_id, k.partition_id, k.consumer_group)
              = (p_passed.worker_id, p_passed.partition_id, p_passed.consumer_group);
end
$$;
