-- erase_stages_v1: the stages of an erase, in order. README.md explains them.
--
-- Parameters: p_dropped_ids  each gets a stage for its traces
-- Returns:    action    delete, count or unname for erase_rows_v1; otherwise a step of
--                 partition_erase_v1
--             kind      the member of the answer that counts its rows; NULL = none
--             relation  a table of the schema
--             scope     a condition that an index serves
--             walk_key  NULL if the scope has only the partition's rows. Otherwise the column that
--                 follows the scope in that index, and `match` chooses among the rows.
--             payload   the column that can be large; NULL = none
--             A condition reads the row as `stored`, and has these parameters: $1 the queue's
--             stored name, $2 its id, $3 the partition's stored names, $4 its ids, with those
--             of the filtered groups' copies.
create or replace function queen.erase_stages_v1(p_dropped_ids uuid[])
returns table (
    action text, kind text, relation text, scope text, walk_key text, match text, payload text
)
language plpgsql immutable
as $$
declare
    c_named constant text := 'partition = any ($3)';
    -- Of a column that names the queue, and its value. "is true" keeps the plan off other indexes.
    c_by_hash constant text := 'hashtextextended(%1$s::text || partition, 0) = any (array('
        'select hashtextextended(%2$s::text || name, 0) from unnest($3) as name))'
        ' and (%1$s = %2$s and partition = any ($3)) is true';
    c_owned constant text := 'partition_id = any ($4)';
    c_shown constant text := -- without the partitions of copies
        'partition_id = any (array(select queen.partition_shown_v1(unnest($4))))';
    c_hashed constant text := 'partition_hash = queen.partition_hash_v1($3[1])';
    c_has_jobs constant text := '$3[1] = ''Default''';
    c_of_groups constant text :=
        'group_id = any (array(select id from queen.log_groups'
        ' where queue_id = any (queen.queue_with_filters_v1($1))))';
begin
    -- 1. What would become a message, in the direction in which it moves.
    return query values
        ('delete', 'outbox', 'outbox', 'true', 'id', 'queue = $1 and ' || c_named, 'payload'),
        ('delete', 'schedules', 'schedules', format(c_by_hash, 'queue', '$1'), null, null,
         'payload'),
        ('delete', 'timers', 'log_timers', 'queue = $1', 'timer_key', c_named, 'blob');

    -- 2. What clients can read, and then the partition itself.
    return query values
        ('delete', 'timers', 'cancelled_timers', format(c_by_hash, 'queue_id', '$2'), null, null,
         'blob'),
        ('count', 'retries', 'log_jobs', c_of_groups || ' and ' || c_owned, null,
         'due_at < ''infinity''', null),
        ('clear', 'messages', null, null, null, null, null),
        ('delete', 'deadLetters', 'log_dlq', c_owned, null, null, 'payload'),
        ('delete', 'jobHistory', 'job_attempts', c_has_jobs || ' and ' || c_of_groups, null, null,
         'payload'),
        ('count', 'cursors', 'log_consumers', c_shown, null, null, null),
        ('count', 'streamState', 'stream_state',
         'query_id = any (array(select query_id from queen.stream_cycles where ' || c_owned
             || ')) and ' || c_owned,
         null, null, null),
        ('count', 'dedupRecords', 'log_txns', c_shown, null, null, null),
        ('drop', 'messages', null, null, null, null, null);

    -- 3. What it has left. Nothing adds to that any more.
    return query values
        ('purge', null, null, null, null, null, null),
        ('delete', null, 'log_old_txns', c_owned, null, null, 'hashes'),
        ('delete', null, 'log_passed', 'true', 'worker_id', c_owned, null),
        ('delete', null, 'log_passed_ranges', 'true', 'worker_id', c_owned, null),
        ('delete', null, 'flow_skips', c_of_groups || ' and ' || c_owned, null, null, null),
        ('unname', null, 'flow_jobs', c_has_jobs, 'message_id',
         'queue = $1 and (' || c_owned || ' or (partition_id is null and ended_at is not null))',
         null),
        ('delete', null, 'flow_history', c_owned, null, null, null),
        ('delete', 'dedupRecords', 'job_receipts', c_owned, null, null, null),
        ('delete', 'dedupRecords', 'job_keys', c_has_jobs, 'digest', 'queue = $1', null),
        ('delete', 'dedupRecords', 'push_receipts', 'queue_id = $2', 'digest', c_hashed, null),
        ('delete', 'dedupRecords', 'sqs_keys', 'queue_id = $2', 'digest', c_hashed, null);
    return query
    select 'delete', 'traces', 'message_traces',
           format(
               'partition_id between %L and %L', dropped.id,
               queen.partition_last_id_v1(dropped.id)),
           null, null, 'data'
    from unnest(p_dropped_ids) as dropped (id);
    return query values ('finish', null, null, null, null, null, null);
end
$$;
