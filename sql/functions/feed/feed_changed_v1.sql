-- feed_changed_v1: the partitions with a segment that the feed's last stored step could not see,
-- and that has no position. Those of the backlog are left out.
--
-- Parameters: p_writers  feed_writer_xids_v1
--             p_most     partitions
-- Returns:    ids     those with the lowest last_write_at
--             cut_at  NULL if they are all. Otherwise the others were last written from then on.
-- Algorithm:  a writer that this snapshot cannot see yet is left out, so one that stays open costs
--             nothing until it ends. last_write_at lags last_created_at by up to a second.
-- Tables:     log_partitions, clock_steps, feed_backlog (read), those of feed_queue_v1 and
--             feed_head_v1
-- Locks:      none
create or replace function queen.feed_changed_v1(
    p_state queen.feed_states, p_writers jsonb, p_most int, out ids uuid[], out cut_at timestamptz
)
language plpgsql stable
as $$
declare
    c_unseen constant text[] := array(select pg_snapshot_xip(pg_current_snapshot())::xid::text);
    v_since timestamptz;
begin
    select least(p_state.written_from, min(writer.since::timestamptz))
    into v_since
    from jsonb_each_text(p_state.writers) as writer (key, since)
    where (p_writers -> writer.key ?| c_unseen) is not true;
    select least(v_since, min(step.fell_to))
    into v_since
    from queen.clock_steps step
    where step.reached >= v_since;
    select coalesce(array_agg(changed.id), '{}'),
           case when count(*) = p_most then max(changed.last_write_at) end
    into ids, cut_at
    from (
        select part.id, part.last_write_at
        from (
            select recent.id, recent.queue_id, recent.last_write_at
            from queen.log_partitions recent
            where recent.last_write_at >= v_since - interval '1 second'
              and recent.queue_id <> '00000000-0000-0000-0000-000000000000'
              and recent.last_created_at >= v_since
            order by recent.last_write_at
            offset 0
        ) as part
        where (select true from queen.feed_queue_v1(p_state.tenant, part.queue_id))
          and (
              select true from queen.feed_backlog listed where listed.partition_id = part.id
          ) is null
          and (select true from queen.feed_head_v1(part.id))
        order by part.last_write_at
        limit p_most
    ) as changed;
end
$$;
