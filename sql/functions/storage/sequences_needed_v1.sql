-- sequences_needed_v1: for each sequence, the highest of its values that is stored.
--
-- Parameters: p_rows  how many rows to read of each table that has no index for this; NULL = all
-- Returns:    needed  NULL = any value will do
-- Algorithm:  no segment has a later epoch than its partition. A sequence that is read without
--             being drawn from needs at least 1.
--             Only pushes and feeds raise the safe time mark above the clock, so it is compared
--             with them only in a full search.
--             tests/sql/storage/sequences.sql fails for a sequence that is missing here.
-- Tables:     those named below (read)
-- Locks:      none
create or replace function queen.sequences_needed_v1(p_rows bigint)
returns table (sequence regclass, needed bigint)
language sql stable
as $$
    select v.*
    from (
             select max(x.epoch),
                    greatest(
                        max(x.last_created_at),
                        (select max(feed.written_from) from queen.feed_states feed))
             from (select * from queen.log_partitions limit p_rows) as x
         ) as p (epoch, written_at),
         (
             select max(x.epoch), max(x.last_change)
             from (select * from queen.log_consumers limit p_rows) as x
         ) as c (epoch, change),
         lateral (
             values ('queen.log_groups_id_seq'::regclass,
                     greatest(
                         1, p.epoch, c.epoch,
                         (select max(g.id) from queen.log_groups g),
                         (select max(j.group_id) from queen.log_jobs j),
                         (select max(a.group_id) from queen.job_attempts a),
                         (
                             select max(g.id)
                             from (select * from queen.flow_jobs limit p_rows) as x,
                                  unnest(x.unfinished_in || x.replayed_for) as g (id)
                         ),
                         (
                             select max(x.cursors_epoch)
                             from (select * from queen.log_groups limit p_rows) as x
                         ),
                         (
                             select max(x.epoch)
                             from (select * from queen.consumer_groups_metadata limit p_rows) as x
                         ),
                         (
                             select max(x.epoch)
                             from (select * from queen.label_subscriptions limit p_rows) as x
                         ),
                         (
                             select max(x.cleared_before)
                             from (select * from queen.queues limit p_rows) as x
                         ),
                         (
                             select max(x.group_id)
                             from (select * from queen.log_work limit p_rows) as x
                         ),
                         (
                             select max(x.group_id)
                             from (select * from queen.log_wakeups limit p_rows) as x
                         ),
                         (
                             select max(x.group_id)
                             from (select * from queen.log_totals limit p_rows) as x
                         ),
                         (
                             select max(x.group_id)
                             from (select * from queen.group_losses limit p_rows) as x
                         ),
                         (select max(x.until_epoch) from queen.reader_rules x),
                         (select max(x.group_id) from queen.group_activity x),
                         (select max(x.group_id) from queen.message_counts x),
                         (
                             select max(x.group_id)
                             from (select * from queen.count_changes limit p_rows) as x
                         ),
                         (select max(x.group_id) from queen.group_lag_periods x),
                         (
                             select max(g.id)
                             from (select * from queen.log_catalog limit p_rows) as x,
                                  unnest(x.group_ids) as g (id)
                         ))),
                    ('queen.log_cursor_changes', c.change),
                    ('queen.log_work_position_seq',
                     greatest(
                         (select max(w.position) from queen.log_work w where w.position > 0),
                         (select max(s.floor) - 1 from queen.log_sweeps s))),
                    ('queen.kv_version_seq',
                     (select max(x.version) from (select * from queen.kv limit p_rows) as x)),
                    ('queen.job_attempts_seq',
                     (select max(x.seq) from (select * from queen.job_attempts limit p_rows) as x)),
                    ('queen.outbox_id_seq', (select max(o.id) from queen.outbox o)),
                    ('queen.safe_time_mark',
                     case
                         when p_rows is null and p.written_at > clock_timestamp()
                             then (extract(epoch from p.written_at) * 1000000)::bigint
                         else 1
                     end)
         ) as v;
$$;
