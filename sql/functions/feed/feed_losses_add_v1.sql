-- feed_losses_add_v1: one bounded step of turning a tenant's new cuts into losses of their queues.
--
-- Returns:    the cuts that it took
-- Algorithm:  it resumes the feed, also if there is no cut. Deleted messages that had no position
--             get a new one together, so that even a reader that has caught up passes their loss.
-- Tables:     feed_cuts, feed_states (update), feed_losses (insert, update, delete), those of
--             feed_resume_v1, feed_cuts_new_v1 and feed_cut_span_v1
-- Locks:      none; the caller holds the feed's turn
create or replace function queen.feed_losses_add_v1(p_tenant uuid, p_rows int)
returns int
language plpgsql
as $$
declare
    c_queues_most constant int := 1000;
    c_state constant queen.feed_states := queen.feed_resume_v1(p_tenant);
    c_oldest_writer constant xid8 := pg_snapshot_xmin(pg_current_snapshot());
    c_places constant tid[] := array(
        select fresh.place from queen.feed_cuts_new_v1(p_tenant) as fresh limit p_rows
    );
    v_last_position bigint;
begin
    if c_places = '{}' then
        return 0;
    end if;

    -- 1. Widen each queue's range. A cut can outlast the deletion of its feed.
    with widened as (
        insert into queen.feed_losses as loss (
            tenant, queue, namespace, first_position, last_position, last_ts)
        select p_tenant, cut.queue, cut.namespace,
               min(coalesce(span.first_position, c_state.last_position + 1)),
               max(coalesce(span.last_position, c_state.last_position + 1)),
               max(coalesce(span.last_ts, greatest(c_state.resolved_at, clock_timestamp())))
        from queen.feed_cuts cut, queen.feed_cut_span_v1(cut) as span
        where cut.ctid = any (c_places) and c_state.tenant is not null
        group by cut.queue, cut.namespace
        on conflict (tenant, queue, namespace)
        do update
        set first_position = least(loss.first_position, excluded.first_position),
            last_position = greatest(loss.last_position, excluded.last_position),
            last_ts = greatest(loss.last_ts, excluded.last_ts)
        returning loss.last_position
    )
    select max(widened.last_position) into v_last_position from widened;
    update queen.feed_cuts cut set writer = null where cut.ctid = any (c_places);
    update queen.feed_states stored
    set generation = stored.generation + 1,
        last_position = greatest(stored.last_position, v_last_position),
        cuts_from = case
            when cardinality(c_places) < p_rows then c_oldest_writer
            else stored.cuts_from
        end
    where stored.tenant = p_tenant and stored.generation = c_state.generation;

    -- 2. Beyond the limit, merge the earliest losses into the row without a name.
    with forgotten as (
        delete from queen.feed_losses
        where feed_losses.ctid = any (array(
            select loss.ctid
            from queen.feed_losses loss
            where loss.tenant = p_tenant and loss.queue <> ''
            order by loss.last_position desc
            offset c_queues_most
        ))
        returning *
    )
    insert into queen.feed_losses as loss (
        tenant, queue, namespace, first_position, last_position, last_ts)
    select p_tenant, '', '', min(forgotten.first_position), max(forgotten.last_position),
           max(forgotten.last_ts)
    from forgotten
    having count(*) > 0
    on conflict (tenant, queue, namespace)
    do update
    set first_position = least(loss.first_position, excluded.first_position),
        last_position = greatest(loss.last_position, excluded.last_position),
        last_ts = greatest(loss.last_ts, excluded.last_ts);
    return cardinality(c_places);
end
$$;
