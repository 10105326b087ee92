-- feed_step_v1: one bounded step of numbering a tenant's committed segments. The first one begins
-- the feed.
--
-- Parameters: p_rows  about so many segments
-- Returns:    last_position, resolved_at  as in feed_states. Serve them only after the commit.
--             is_behind  false: every segment that was committed before the call has a position
-- Algorithm:  README.md describes it. A step that finds nothing is stored only now and then.
-- Tables:     feed_states (update), feed_backlog (delete), those of the feed's other functions
-- Locks, in order: that of feed_turn_v1, that of feed_mark_v1
create or replace function queen.feed_step_v1(
    p_tenant uuid, p_rows int default 1000,
    out last_position bigint, out resolved_at timestamptz, out is_behind boolean
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_changed_most constant int := 4 * p_rows;
    v_before queen.feed_states;
    v_state queen.feed_states;
    v_began timestamptz;
    v_mark timestamptz;
    v_writers jsonb;
    v_changed uuid[];
    v_cut_at timestamptz;
    v_segments queen.feed_segment[];
    v_upto timestamptz;
begin
    perform queen.feed_turn_v1(p_tenant, p_waits => true);
    perform queen.commit_durably_v1();
    if not exists (select from queen.feeds where feeds.tenant = p_tenant) then
        perform queen.feed_create_v1(p_tenant);
    end if;
    perform queen.feed_losses_add_v1(p_tenant, p_rows); -- which first resumes the feed
    select * into v_before from queen.feed_state_v1(p_tenant);
    v_state := queen.feed_walk_v1(v_before, p_rows);

    -- 1. Read the mark, then the open writers, then the segments in one snapshot.
    v_began := clock_timestamp();
    v_mark := queen.feed_mark_v1();
    v_writers := queen.feed_writer_xids_v1();
    select changed.ids, changed.cut_at, oldest.segments, oldest.upto
    into v_changed, v_cut_at, v_segments, v_upto
    from queen.feed_changed_v1(v_state, v_writers, c_changed_most) as changed
    left join lateral (
        select *
        from queen.feed_oldest_v1(v_state, changed.ids, p_rows)
        where v_state.walk_queue_id is null and changed.cut_at is null
        offset 0
    ) as oldest on true;

    -- 2. Number them, and take their partitions out of the backlog.
    if v_segments <> '{}' then
        v_state := queen.feed_number_v1(v_state, v_segments, v_upto = 'infinity');
    end if;
    if v_upto is not null and v_state.backlog_from is not null then
        with taken as (
            delete from queen.feed_backlog listed
            where listed.tenant = p_tenant
              and listed.head_at between v_state.backlog_from and v_upto
            returning listed.partition_id
        )
        select v_changed || array_agg(taken.partition_id) into v_changed from taken;
        select listed.head_at
        into v_state.backlog_from
        from queen.feed_backlog listed
        where listed.tenant = p_tenant and listed.head_at > v_upto
        order by listed.head_at
        limit 1;
    end if;

    -- 3. Put what is left into the backlog. A search that was cut keeps the feed behind.
    if v_upto = 'infinity' then
        v_state.resolved_at := greatest(v_state.resolved_at, v_began);
    else
        v_state.backlog_from := least(
            v_state.backlog_from, v_cut_at, queen.feed_backlog_add_v1(p_tenant, v_changed));
    end if;

    -- 4. Store the state.
    if v_changed = '{}'
        and not queen.feed_is_behind_v1(v_before)
        and queen.feed_is_fresh_v1(v_before, v_began)
    then
        v_state := v_before;
        perform queen.await_standby_v1();
    else
        update queen.feed_states stored
        set generation = stored.generation + 1,
            last_position = v_state.last_position,
            resolved_at = v_state.resolved_at,
            stepped_at = v_began,
            written_from = least(v_mark, v_cut_at),
            writers = (
                select coalesce(
                    jsonb_object_agg(
                        writer.key,
                        coalesce(stored.writers -> writer.key, to_jsonb(stored.written_from))),
                    '{}')
                from jsonb_object_keys(v_writers) as writer (key)
            ),
            walk_queue_id = v_state.walk_queue_id,
            walk_partition_id = v_state.walk_partition_id,
            backlog_from = v_state.backlog_from
        where stored.tenant = p_tenant and stored.generation = v_state.generation;
    end if;
    last_position := v_state.last_position;
    resolved_at := v_state.resolved_at;
    is_behind := queen.feed_is_behind_v1(v_state);
end
$$;
