-- log_totals_count_v1: counts partitions as they are now, in the catalog and in log_totals.
--
-- Parameters: p_dead  aligned: the change in each one's dead letters
-- Tables:     log_catalog (update), log_partitions, those of log_cursors_v1 (read), those of
--             log_totals_add_v1 and counts_bank_v1
-- Locks:      the log_catalog rows; the caller holds the partitions and has the turn
--             (log_sweep_turn_v1)
create or replace function queen.log_totals_count_v1(p_partition_ids uuid[], p_dead bigint[])
returns void
language plpgsql strict
as $$
declare
    v_before constant queen.log_catalog[] := array(
        select k from unnest(p_partition_ids) as u (id), queen.log_catalog_v1(u.id) as k
    );
    v_after queen.log_catalog[];
    v_activity queen.log_totals[];
begin
    with counted as (
        update queen.log_catalog k
        set total = greatest(p.last_offset - p.log_start + 1, 0),
            pushed = p.last_offset + 1 - coalesce(p.resumed_offset, p.first_offset, 0),
            consumed = c.consumed,
            dead = k.dead + u.dead,
            group_ids = c.group_ids,
            completed = c.completed
        from unnest(p_partition_ids, p_dead) as u (id, dead)
        cross join lateral queen.log_partition_v1(u.id) as p
        cross join lateral (
            select coalesce(
                       sum((x.cursor).total_consumed)
                           filter (where not queen.group_is_filter_place_v1(x.consumer_group)),
                       0) as consumed,
                   coalesce(array_agg(x.group_id), '{}') as group_ids,
                   array_agg((x.cursor).completed) as completed,
                   array_agg(
                       (p.queue_id, x.group_id, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0,
                        (x.cursor).total_consumed > 0,
                        queen.cursor_active_at_v1(
                            x.cursor, statement_timestamp()))::queen.log_totals) as activity
            from queen.log_cursors_v1(row(p.*)) as x
            where (x.cursor).partition_id is not null
        ) as c
        where k.id = u.id
        returning k, c.activity
    )
    select array(select c.k from counted c), array(select unnest(c.activity) from counted c)
    into v_after, v_activity;
    perform queen.log_totals_add_v1(v_before, v_after, v_activity);
    perform queen.counts_bank_v1(v_before, v_after);
end
$$;
