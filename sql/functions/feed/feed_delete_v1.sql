-- feed_delete_v1: deletes a tenant's feed.
--
-- Tables:     feeds, feed_states, feed_entries, feed_backlog, feed_cuts, feed_losses, feed_gaps
--             (delete)
-- Locks:      that of feed_turn_v1
create or replace function queen.feed_delete_v1(p_tenant uuid)
returns void
language plpgsql
as $$
begin
    perform queen.feed_turn_v1(p_tenant, p_waits => true);
    delete from queen.feeds where feeds.tenant = p_tenant;
    delete from queen.feed_states where feed_states.tenant = p_tenant;
    delete from queen.feed_entries where feed_entries.tenant = p_tenant;
    delete from queen.feed_backlog where feed_backlog.tenant = p_tenant;
    delete from queen.feed_cuts where feed_cuts.tenant = p_tenant;
    delete from queen.feed_losses where feed_losses.tenant = p_tenant;
    delete from queen.feed_gaps where feed_gaps.tenant = p_tenant;
end
$$;
