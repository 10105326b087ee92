-- messages_with_status_v1: the highest offsets in a range whose messages have a status.
--
-- Parameters: p_limit  most offsets
-- Algorithm:  a message has its status from a dead letter, a row, a cursor or a copy. Each of these
--             gives candidates without reading the messages in other states, and
--             messages_standing_v1 decides. If it refuses too many, a larger round follows.
--             It begins below the messages that one filtered group rules out without a gap.
-- Tables:     log_dlq, those of the functions called (read)
-- Locks:      none
create or replace function queen.messages_with_status_v1(
    p_partition_id uuid, p_status text, p_low bigint, p_high bigint, p_limit bigint
)
returns bigint[]
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
declare
    c_widest constant bigint := 50000;
    v_width bigint := 2 * p_limit;
    v_own record;
    v_copies record;
    v_copy_ids uuid[];
    v_outranked int8multirange[]; -- aligned with v_copy_ids
    v_candidates bigint[];
    v_is_last boolean;
    v_below bigint;
    v_found bigint[] := '{}';
begin
    -- 1. Read the partition's own cursors. A filtered group's place has consumed nothing.
    select coalesce(range_agg(span.offsets) filter (where span.is_wanted), '{}') as wanted,
           coalesce(range_agg(span.offsets) filter (where not span.is_wanted), '{}') as outranked,
           array_agg(member.group_id) filter (where span.has_rows) as group_ids,
           array_agg((member.cursor).jobs_floor) filter (where span.has_rows) as floors,
           array_agg(member.committed) filter (where span.has_rows) as passed,
           bool_and(member.decides) as all_decide,
           array_agg(member.consumer_group) filter (where is_place) as places
    into v_own
    from queen.log_partition_v1(p_partition_id) as part
    cross join lateral queen.status_cursors_v1(row(part.*)) as member
    cross join lateral queen.group_is_filter_place_v1(member.consumer_group) as is_place
    cross join lateral (
        select *, false as has_rows
        from queen.status_ranges_v1(
            row(part.*), member.group_id, member.committed,
            case when not is_place then member.cursor end, member.decides, p_status)
        union all
        select null, null, (member.cursor).jobs_floor is not null or member.group_id = 0
    ) as span;

    while p_low <= p_high and cardinality(v_found) < p_limit loop
        -- 2. Collect the highest candidates.
        v_candidates := array(
            select *
            from queen.status_candidates_v1(
                p_partition_id, v_own.wanted - v_own.outranked, v_own.group_ids, v_own.floors,
                v_own.passed, p_status, p_low, p_high, v_width)
            union all
            (
                select distinct letter."offset"
                from queen.log_dlq letter
                where p_status = 'dead_letter'
                  and letter.partition_id = p_partition_id
                  and letter."offset" between p_low and p_high
                order by 1 desc
                limit v_width
            )
        );
        select '{}', '{}' into v_copy_ids, v_outranked;
        if v_own.places is not null and p_status <> 'dead_letter' then
            for v_copies in
                select copies.id, said.*
                from queen.filter_partitions_v1(p_partition_id) as copies,
                     queen.filter_candidates_v1(
                         copies.id, v_own.all_decide, p_status, p_low,
                         upper(queen.offsets_between_v1(p_low, p_high) - v_own.outranked) - 1,
                         v_width) as said
                where queen.filter_place_v1(copies.consumer_group) = any (v_own.places)
            loop
                v_candidates := v_candidates || v_copies.wanted;
                v_copy_ids := v_copy_ids || v_copies.id;
                v_outranked := v_outranked || v_copies.outranked;
            end loop;
        end if;
        exit when v_candidates = '{}';
        v_candidates := array(
            select distinct candidate
            from unnest(v_candidates) as candidate
            where candidate between p_low and p_high
            order by 1 desc
            limit v_width
        );
        v_is_last := cardinality(v_candidates) < v_width;
        p_high := v_candidates[cardinality(v_candidates)] - 1;

        -- 3. Leave out those whose copies are more urgent.
        if v_copy_ids <> '{}' then
            v_candidates := array(
                select unnest(v_candidates)
                except
                select queen.filter_originals_v1(
                    copies.id, copies.outranked, p_high + 1, v_candidates[1])
                from unnest(v_copy_ids, v_outranked) as copies (id, outranked)
                order by 1 desc
            );
        end if;

        -- 4. Ask for their status.
        v_found := v_found || array(
            select standing."offset"
            from queen.messages_standing_v1(
                p_partition_id, v_candidates, p_status, p_limit - cardinality(v_found)) as standing
        );
        exit when v_is_last or cardinality(v_found) >= p_limit;

        -- 5. Pass a run of messages whose copies are more urgent. A long one spares a larger round.
        select coalesce(min(queen.filter_run_below_v1(copies.id, copies.outranked, p_high)), p_high)
        into v_below
        from unnest(v_copy_ids, v_outranked) as copies (id, outranked);
        if p_high - v_below < v_width then
            v_width := least(4 * v_width, c_widest);
        end if;
        p_high := v_below;
    end loop;
    return v_found;
end
$$;
