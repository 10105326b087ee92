-- feed_purge_v1: one bounded step of deleting the entries of deleted messages, in one tenant's
-- feed.
--
-- Returns:    entries and rows of feed_cuts that it changed
-- Algorithm:  the turn comes after any step that has still seen those messages. New cuts go first,
--             because their entries tell the positions of their loss.
-- Tables:     feed_entries, feed_cuts (delete), those of feed_losses_add_v1
-- Locks:      that of feed_turn_v1
create or replace function queen.feed_purge_v1(p_rows int)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_tenant constant uuid := (select cut.tenant from queen.feed_cuts cut limit 1);
    v_cut record;
    v_entries bigint;
    v_total bigint;
begin
    if c_tenant is null then
        return 0;
    end if;
    perform queen.feed_turn_v1(c_tenant, p_waits => true);
    perform queen.commit_durably_v1();
    v_total := queen.feed_losses_add_v1(c_tenant, p_rows);
    if v_total = p_rows then
        return v_total;
    end if;
    for v_cut in
        select cut.ctid as place, cut.*
        from queen.feed_cuts cut
        where cut.tenant = c_tenant and cut.writer is null
    loop
        delete from queen.feed_entries
        where feed_entries.ctid = any (array(
            select entry.ctid
            from queen.feed_entries entry
            where entry.partition_id = v_cut.partition_id
              and entry.end_offset < v_cut.before_offset
            limit p_rows - v_total
        ));
        get diagnostics v_entries = row_count;
        v_total := v_total + v_entries;
        exit when v_total >= p_rows;
        delete from queen.feed_cuts where feed_cuts.ctid = v_cut.place;
        v_total := v_total + 1;
    end loop;
    return v_total;
end
$$;
