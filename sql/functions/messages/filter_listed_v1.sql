-- filter_listed_v1: the messages in a range of offsets that have a status because of a filtered
-- group. The cursors and rows of the partition itself do not lead to them.
--
-- Parameters: p_limit  the highest so many of each kind are enough
-- Returns:    their offsets, in no order and perhaps repeated
-- Algorithm:  the copies that a group has not passed are pending or processing. The messages
--             between them do not match, and may be completed.
-- Tables:     log_segments, those of the functions called (read)
-- Locks:      none
create or replace function queen.filter_listed_v1(
    p_partition_id uuid, p_status text, p_low bigint, p_high bigint, p_limit bigint
)
returns bigint[]
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
declare
    v_listed bigint[] := '{}';
    v_found bigint[];
    v_copies record;
    v_run bigint[]; -- the originals of the copies in one segment that the group has not passed
    v_upto bigint; -- the offsets above it have been looked at
begin
    for v_copies in
        select copies.id, progress.*, queen.filter_offset_v1(copies.id, p_high + 1) - 1 as high
        from queen.filter_partitions_v1(p_partition_id) as copies,
             queen.log_progress_v1(copies.id) as progress
    loop
        -- 1. Take the failed messages, and those with rows.
        v_listed := v_listed || array(
            select shown."offset"
            from unnest(
                     v_copies.retrying || case
                         when v_copies.group_ids is not null and p_status <> 'completed'
                             then queen.messages_with_rows_v1(
                                 v_copies.id, p_status, 0, v_copies.high, p_limit)
                     end) as stored ("offset"),
                 queen.message_shown_v1(v_copies.id, stored."offset") as shown,
                 queen.message_standing_v1(p_partition_id, shown."offset") as standing
            where shown."offset" between p_low and p_high and standing.status = p_status
        );
        continue when p_status not in ('pending', 'processing', 'completed');

        -- 2. Read the copies backwards, down to the group's cursor.
        v_found := '{}';
        v_upto := p_high;
        for v_run in
            select segment.source_offsets[v_copies.completed_upto + 2 - segment.base_offset :]
            from queen.log_segments segment
            where segment.partition_id = v_copies.id
              and segment.base_offset <= case
                  when p_status = 'processing'
                      then least(v_copies.high, coalesce(v_copies.span_to[1], -1))
                  else v_copies.high
              end
            order by segment.base_offset desc
        loop
            exit when v_run = '{}' or v_upto < p_low or cardinality(v_found) >= p_limit;
            if p_status <> 'completed'
                or v_upto - v_run[1] >= width_bucket(v_upto, v_run) -- some offset has no copy
            then
                v_found := v_found || array(
                    select candidate."offset"
                    from (
                        select v_run[generate_series(cardinality(v_run), 1, -1)]
                        where p_status <> 'completed'
                        union all
                        select generate_series(v_upto, greatest(v_run[1], p_low), -1)
                        where p_status = 'completed'
                    ) as candidate ("offset")
                    where case
                              when candidate."offset" not between p_low and p_high then false
                              when p_status = 'completed'
                                  and candidate."offset"
                                      = v_run[width_bucket(candidate."offset", v_run)]
                                  then false
                              else p_status = (
                                  select standing.status
                                  from queen.message_standing_v1(
                                      p_partition_id, candidate."offset") as standing
                              )
                          end
                    limit p_limit - cardinality(v_found)
                );
            end if;
            v_upto := v_run[1] - 1;
        end loop;
        v_listed := v_listed || v_found;
    end loop;
    return v_listed;
end
$$;
