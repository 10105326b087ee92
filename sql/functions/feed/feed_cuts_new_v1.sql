-- feed_cuts_new_v1: a tenant's cuts that feed_losses does not have yet.
--
-- Algorithm:  the search starts at cuts_from, and so passes no old versions of earlier cuts.
-- Tables:     feed_cuts, feed_states (read)
-- Locks:      none
create or replace function queen.feed_cuts_new_v1(p_tenant uuid)
returns table (place tid, cut queen.feed_cuts)
language sql stable
as $$
    select stored.ctid, stored
    from queen.feed_cuts stored
    where stored.tenant = p_tenant
      and stored.writer >= coalesce(
          (select state.cuts_from from queen.feed_state_v1(p_tenant) as state), '0');
$$;
