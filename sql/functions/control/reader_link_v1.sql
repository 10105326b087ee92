-- reader_link_v1: begins a queue's intake from one source, by registering its group there.
--
-- Parameters: p_old, p_reader  the queue before and after the change; p_source  the stored name
--             p_from  a start time, as of log_subscription_v1
-- Raises:     SQLSTATE 22R01 to 22R04; 40001 if another call is registering the group
-- Algorithm:  a queue that once was a job queue may still have a job partition. keeps_state makes
--             the group read that in order too.
--             A place that is still leaving the source is used again, unless `start` is all.
-- Tables:     queue_sources (insert, update), log_groups (update), those of reader_rule_keep_v1,
--             reader_unlink_v1 and log_group_register_v1
-- Locks, in order: the source's row FOR NO KEY UPDATE, those of log_group_register_v1. The caller
--             holds that of readers_turn_v1, and the reader's row.
create or replace function queen.reader_link_v1(
    p_old queen.queues, p_reader queen.queues, p_source text, p_from text default ''
)
returns void
language plpgsql
as $$
declare
    c_most_readers constant int := 64;
    c_title constant text := format(
        '%s "%s"', case when p_reader.filter_of is null then 'from' else 'queue' end,
        left(queen.name_plain_v1(p_source), 64));
    c_group constant text := coalesce(
        queen.filter_place_v1(p_reader.filter_group), queen.reader_group_v1(p_reader.name));
    v_source queen.queues;
    v_group_id bigint;
    v_leaving queen.queue_sources;
begin
    select * into v_source from queen.queues where queues.name = p_source for no key update;
    if not found then
        raise exception '%: no such queue; configure the source first', c_title
            using errcode = '22R01';
    end if;
    perform queen.reader_chain_check_v1(p_reader, v_source);
    if queen.spread_in_effect_v1(v_source.spread, v_source.lease_scope) < 0 then
        raise exception '%: a job queue cannot be a source; read an ordered queue', c_title
            using errcode = '22R02';
    end if;
    if (
        select count(*) >= c_most_readers
        from queen.queue_sources link
        where link.source_id = v_source.id and not link.is_leaving
    ) then
        raise exception '%: the limit is % readers of one source, filtered groups included',
            c_title, c_most_readers
            using errcode = '22R04';
    end if;

    select *
    into v_leaving
    from queen.queue_sources link
    where link.reader_id = p_reader.id and link.source_id = v_source.id;
    if found and p_reader.reads_start = 'all' then
        perform queen.reader_unlink_v1(v_leaving);
    elsif found then
        perform queen.reader_rule_keep_v1(v_leaving.group_id, p_old);
        update queen.queue_sources link
        set is_leaving = false, condition_version = link.condition_version + 1
        where link.group_id = v_leaving.group_id;
        return;
    end if;

    perform queen.log_group_register_v1(
        array[v_source.id], array[c_group],
        array[case p_reader.reads_start when 'all' then 'all' else 'new' end], array[p_from],
        '{false}');
    update queen.log_groups place
    set keeps_state = true
    where place.queue_id = v_source.id
      and place.consumer_group = c_group
      and place.cursors_from is not null
    returning place.id
    into v_group_id;
    if not found then
        raise serialization_failure using message = 'another call is registering the group';
    end if;
    insert into queen.queue_sources (group_id, reader_id, source_id)
    values (v_group_id, p_reader.id, v_source.id);
end
$$;
