-- positions_apply_v1: moves the cursors that transaction_lock_v1 has locked, and ends their leases
-- as a seek does.
--
-- Parameters: p_leases  as of positions_settle_v1
-- Algorithm:  a NULL offset returns the cursor to where the group's subscription starts.
--             A position that settles jobs moves no cursor. Each cursor gets the metadata of its
--             last position, of either kind.
--             A resting partition is listed, so that reports see the group's activity.
-- Tables:     log_consumers (update), log_work (insert), consumer_groups_metadata, log_groups
--             (read), those of job_letters_seek_v1, jobs_seek_v1 and flow_cursor_moved_v1
-- Locks:      those of filter_positions_v1, positions_settle_v1 and jobs_seek_v1
create or replace function queen.positions_apply_v1(
    p_positions jsonb, p_leases text[]
)
returns void
language plpgsql
as $$
declare
    v_now constant timestamptz := clock_timestamp();
    v_moves jsonb;
    v_back record;
begin
    p_positions := queen.filter_positions_v1(p_positions);
    v_moves := queen.positions_settle_v1(p_positions, p_leases);
    perform queen.set_aside_pass_v1(array_agg(r.partition_id), array_agg(r.consumer_group))
    from queen.positions_rows_v1(v_moves) as r;
    perform queen.job_letters_seek_v1(
        row(g.*), r.partition_id, c.committed,
        coalesce(r.next_offset - 1, queen.log_offset_at_v1(r.partition_id, s.moment, s.epoch)),
        false)
    from queen.positions_rows_v1(v_moves) as r
    cross join lateral (
        select from queen.log_dlq d where d.partition_id = r.partition_id limit 1
    ) as d
    cross join lateral queen.log_cursor_v1(r.partition_id, r.consumer_group) as c
    cross join lateral queen.log_group_v1(r.queue_id, r.consumer_group) as g
    cross join lateral queen.group_metadata_v1(r.queue_id, r.consumer_group) as m
    cross join lateral queen.log_subscription_start_v1(m) as s;
    perform queen.jobs_seek_v1(
        c, g.id,
        coalesce(r.next_offset - 1, queen.log_offset_at_v1(r.partition_id, s.moment, s.epoch)))
    from queen.positions_rows_v1(v_moves) as r
    join queen.log_cursor_v1(r.partition_id, r.consumer_group) as c on c.jobs_floor is not null
    cross join lateral queen.log_group_v1(r.queue_id, r.consumer_group) as g
    cross join lateral queen.group_metadata_v1(r.queue_id, r.consumer_group) as m
    cross join lateral queen.log_subscription_start_v1(m) as s;
    for v_back in
        with moved as (
            update queen.log_consumers c
            set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from,
                 released_at, committed, batch_retry_count, attempt_offset, attempt_count, expiries)
                    = (
                        select *
                        from queen.cursor_reset_v1(
                            v_now,
                            coalesce(
                                r.next_offset - 1,
                                queen.log_offset_at_v1(r.partition_id, s.moment, s.epoch)))
                    ),
                last_change = nextval('queen.log_cursor_changes'),
                position_metadata = case when r.next_offset is not null then r.metadata end,
                last_error = null,
                skips = null,
                given_up = queen.cursor_given_up_v1(row(c.*), coalesce(r.next_offset - 1, -1)),
                set_aside = case
                    when r.next_offset is not null
                        then queen.set_aside_above_v1(
                            c.set_aside, greatest(c.committed, r.next_offset - 1))
                end,
                consumption = queen.cursor_consumption_v1(row(c.*), v_now),
                generation = queen.generation_after_v1(c.generation, c.total_consumed) + 1,
                shelved = queen.log_unshelve_v1(row(c.*))
            from queen.positions_rows_v1(v_moves) as r
            cross join lateral queen.group_metadata_v1(r.queue_id, r.consumer_group) as m
            cross join lateral queen.log_subscription_start_v1(m) as s
            cross join lateral queen.log_cursor_v1(r.partition_id, r.consumer_group) as earlier
            cross join lateral queen.log_cursor_row_v1(r.partition_id, r.consumer_group) as seen
            where c.ctid = seen.place
            returning r.queue_id, r.consumer_group, r.partition_id,
                      c.committed < earlier.committed as back,
                      earlier.committed as before
        )
        select g.queue_id,
               case when x.back then g.id else 0 end as id,
               array_agg(x.partition_id) as partition_ids,
               min(x.consumer_group) as name,
               array_agg(x.consumer_group) as names,
               array_agg(x.before) as befores
        from moved x, queen.log_group_v1(x.queue_id, x.consumer_group) as g
        where x.back
          or queen.job_partition_is_v1(x.partition_id)
          or (
              select true
              from queen.log_work w
              where w.partition_id = x.partition_id
              limit 1
          ) is null
        group by 1, 2
    loop
        perform queen.log_work_add_v1(v_back.queue_id, v_back.id, v_back.partition_ids);
        perform queen.flow_cursor_moved_v1(row(g.*), u.id, u.before)
        from unnest(v_back.partition_ids, v_back.names, v_back.befores) as u (id, name, before),
             queen.log_group_v1(v_back.queue_id, u.name) as g
        where queen.job_partition_is_v1(u.id);
        perform queen.flow_skips_note_v1(v_back.id, v_back.name, u.id)
        from unnest(v_back.partition_ids) as u (id)
        where v_back.id <> 0;
    end loop;
    if v_moves is distinct from p_positions then
        update queen.log_consumers c
        set position_metadata = r.metadata
        from queen.positions_rows_v1(p_positions) as r
        cross join lateral queen.log_cursor_row_v1(r.partition_id, r.consumer_group) as seen
        where c.ctid = seen.place
          and r.next_offset is not null
          and c.position_metadata is distinct from r.metadata;
    end if;
end
$$;
