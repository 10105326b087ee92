-- reader_page_v1: the next page of a place's work list that has claimable partitions.
--
-- Parameters: p_after  the position at which the last page ended; 0 = the list's start
--             p_rows   of a page
-- Returns:    ready    its claimable partitions; empty if the whole list has none; NULL if only the
--                 general pop can serve the source
--             reached  the p_after of the next call
--             has_more  cursors are being made, or pages follow before the list's end. A call that
--                 has passed the end does not count those, so a steady trickle is paced.
-- Algorithm:  as a ready board does. So a claim costs the same however many partitions are behind,
--             and all pages get their turn.
-- Tables, Locks: those of log_pop_ready_v1
create or replace function queen.reader_page_v1(
    p_source text,
    p_group text,
    p_after bigint,
    p_rows int,
    out ready uuid[],
    out reached bigint,
    out has_more boolean
)
language plpgsql
as $$
declare
    v_page record;
    v_wrapped boolean := false;
begin
    reached := p_after;
    has_more := false;
    loop
        select page.ready, page.next_ms,
               coalesce(1000000 * extract(epoch from page.reached), 0)::bigint as reached
        into v_page
        from queen.log_pop_ready_v1(
            array[p_source], array[p_group], p_rows,
            array[timestamptz 'epoch' + reached * interval '1 microsecond']) as page;
        ready := v_page.ready;
        reached := v_page.reached;
        has_more := has_more or (v_page.next_ms = 0) is true;
        exit when ready is distinct from '{}' or reached = 0 and (v_wrapped or p_after = 0);
        v_wrapped := v_wrapped or reached = 0;
    end loop;
    has_more := has_more or reached > 0 and not v_wrapped;
end
$$;
