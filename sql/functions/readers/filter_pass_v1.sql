-- filter_pass_v1: moves a filtered group past the new copies that a seek or a position had skipped
-- before they were judged (filter_move_v1).
--
-- Parameters: p_origins, p_ids  aligned: partitions of the source, and those of their copies
-- Tables:     log_consumers (update), those of filter_offset_v1 (read)
-- Locks:      those cursors FOR UPDATE ascending. The caller holds the partitions of the copies,
--             and has just acked as the place.
create or replace function queen.filter_pass_v1(p_group text, p_origins uuid[], p_ids uuid[])
returns void
language plpgsql
as $$
declare
    v_ids uuid[];
    v_targets bigint[];
begin
    select array_agg(stored.id),
           array_agg(queen.filter_offset_v1(stored.id, upper(place.given_up)) - 1)
    into v_ids, v_targets
    from unnest(p_origins, p_ids) as stored (origin, id),
         queen.log_cursor_v1(stored.origin, queen.filter_place_v1(p_group)) as place
    where place.given_up @> place.released_from;
    if v_ids is null then
        return;
    end if;
    perform from queen.log_cursors_lock_v1(v_ids, array_fill(p_group, array[cardinality(v_ids)]));
    update queen.log_consumers consumer
    set committed = passed.target,
        batch_end = case when queen.lease_is_retry_v1(row(consumer.*)) then passed.target end,
        (skips) = (select * from queen.cursor_skips_v1(row(consumer.*), passed.target)),
        shelved = queen.log_unshelve_v1(row(consumer.*))
    from unnest(v_ids, v_targets) as passed (id, target),
         queen.log_cursor_row_v1(passed.id, p_group) as seen
    where consumer.ctid = seen.place and consumer.committed < passed.target;
end
$$;
