-- reader_rule_keep_v1: keeps a reader's options for the messages that a source holds so far.
--
-- Parameters: p_old  the reader before a change. If it does not list the source, the rule copies
--                 nothing.
-- Returns:    false if it has judged them all, and so needs no rule
-- Tables:     reader_rules (insert), queue_sources, queues, those of reader_lags_v1 (read)
-- Locks:      the row of queue_sources
create or replace function queen.reader_rule_keep_v1(p_group_id bigint, p_old queen.queues)
returns boolean
language plpgsql
as $$
declare
    v_link queen.queue_sources;
begin
    select *
    into v_link
    from queen.queue_sources link
    where link.group_id = p_group_id
    for no key update;
    if not found or not queen.reader_lags_v1(v_link, null) then
        return false;
    end if;
    insert into queen.reader_rules (
        group_id, until_epoch, copies, condition, condition_version, partition_by, keeps_partition,
        dedup_by)
    select p_group_id, queen.log_epoch_begin_v1(), listed.name is not null, listed.condition,
           v_link.condition_version, nullif(p_old.reads_partition_by, 'same'),
           queen.reader_keeps_partition_v1(p_old), p_old.reads_dedup_by
    from queen.queues source
    left join queen.reader_sources_v1(p_old) as listed on listed.stored_name = source.name
    where source.id = v_link.source_id;
    return true;
end
$$;
