-- queue_delete_v2: deletes a queue with everything it holds.
--
-- Parameters: p_queue  name
--             p_subject, p_address, p_request_id  for the keeper's audit line;
--                 p_request_id NULL = count nothing
--             p_force  as of readers_detach_v1
-- Returns:    existed   whether there was something of it; timers or schedules may be all there is,
--                 and would create it
--             messages  how many it stored; NULL = queue_deletion_next_v1 will tell
--             timers    how many timers and schedules were deleted
-- Algorithm:  its partitions are out of reach with the queue's row. Deleting them all takes long,
--             and pushes to this queue would wait for it, and others behind them. So all but a
--             small queue is left to log_deleted_purge_v1.
-- Tables:     queues, log_groups, consumer_groups_metadata, log_timers, schedules (delete),
--             queue_deletions (insert, delete), queue_changes (insert), those of
--             log_deleted_queue_v1, log_deleted_attached_v1 and feed_cut_add_v1
-- Locks, in order: that of readers_turn_v1 for a reader or a source, its log_timers ascending by
--             timer_key, its schedules by key, the queues row FOR UPDATE (no partition is created
--             meanwhile), those of readers_detach_v1, its log_groups, those of the first two
--             functions.
create or replace function queen.queue_delete_v2(
    p_queue text,
    p_subject bytea,
    p_address bytea,
    p_request_id bytea,
    out existed boolean,
    out messages bigint,
    out timers bigint,
    p_force boolean
)
language plpgsql
as $$
declare
    v_id uuid;
    v_spread int;
    v_unlisted boolean; -- sqs_queue_close_v1 took it off the workers' lists at least a second ago
    v_schedules bigint;
    v_in_flows uuid[];
begin
    perform queen.readers_turn_v1(p_queue)
    from queen.queues q
    where q.name = p_queue
      and (q.reads_from is not null
           or exists (select from queen.queue_sources link where link.source_id = q.id)
           or exists (select from queen.queue_sources link where link.reader_id = q.id));
    perform 1
    from queen.log_timers t
    where t.queue = p_queue
    order by t.timer_key
    for update;
    with removed as (
        delete from queen.log_timers t
        where t.queue = p_queue and queen.storage_pace_v1(length(t.blob))
        returning t.message_id, t.in_flow
    )
    select count(*), array_agg(r.message_id) filter (where r.in_flow)
    into timers, v_in_flows
    from removed r;
    perform queen.flow_jobs_drop_v1(v_in_flows);
    perform 1
    from queen.schedules s
    where s.queue = p_queue
    order by s.key
    for update;
    delete from queen.schedules s
    where s.queue = p_queue and queen.storage_pace_v1(length(s.payload));
    get diagnostics v_schedules = row_count;
    timers := timers + v_schedules;
    perform queen.flow_offsets_settle_v1(k.id)
    from queen.queues q, queen.partitions_named_v1(q.id, 'Default') as k (id)
    where q.name = p_queue;
    perform queen.readers_detach_v1(p_queue, p_force);
    delete from queen.queues q
    where q.name = p_queue
    returning q.id,
              queen.spread_in_effect_v1(q.spread, q.lease_scope),
              q.sqs_closed_until - clock_timestamp() between '1 s' and '9 s'
    into v_id, v_spread, v_unlisted;
    existed := v_id is not null or timers > 0;
    if v_id is null then
        perform queen.await_standby_v1();
        messages := 0;
        return;
    end if;
    perform queen.queue_change_add_v1(p_queue) -- a push may create it again
    where v_spread <> queen.spread_default_v1() and v_unlisted is not true;
    insert into queen.queue_deletions (queue_id, queue, subject, address, request_id)
    select v_id, p_queue, coalesce(p_subject, ''), coalesce(p_address, ''), p_request_id
    where p_request_id is not null;
    if not exists (select from queen.log_catalog_page_v1(v_id, '', 1, 100)) then
        perform queen.log_deleted_attached_v1(queen.log_deleted_queue_v1(v_id), 1000);
        delete from queen.queue_deletions d
        where d.queue_id = v_id
        returning d.messages
        into messages;
    else
        perform queen.feed_cut_add_v1(v_id);
    end if;
end
$$;
