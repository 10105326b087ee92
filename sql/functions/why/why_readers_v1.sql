-- why_readers_v1: the findings about the sources of a queue, and about its readers.
--
-- Returns:    for each of them, reader_behind and expired_unread if they apply. A reader without
--             pending messages gets reader_empty for each source that it has read to the end. A
--             reader gets reader_no_match for each source of which it has judged messages, and
--             matched none. Those of filtered groups come from why_filters_v1.
-- Algorithm:  a reader without an obstacle is behind only once a message has waited for some time.
-- Tables:     queues, those of reader_links_v1, reader_counts_v1, why_reader_seek_v1,
--             group_losses_v1 and queue_load_v1 (read)
-- Locks:      none
create or replace function queen.why_readers_v1(p_queue queen.queues)
returns table (state text, finding json)
language plpgsql stable
rows 2
as $$
#variable_conflict use_column
declare
    c_late constant timestamptz := clock_timestamp() - interval '10 seconds';
    c_seek_back constant text :=
        'seek the group %3$s back in %2$s. That also copies the other matches again, unless they '
        'are still in the dedup window of %1$s.';
    c_compare constant text :=
        'If you expect messages, compare the condition with those of the source: a missing field '
        'matches only with not, and 5 differs from ''5''. ';
    v_is_empty boolean := false;
    v_link record;
    v_group text;
    v_names text[]; -- the reader, the source and the group, in quotes
begin
    return query select * from queen.why_filters_v1(p_queue);
    if p_queue.reads_from is not null then
        v_is_empty := not exists (
            select from queen.queue_load_v1(array[p_queue.id]) as load where load.pending > 0);
    end if;
    for v_link in select * from queen.reader_links_v1(p_queue) where filter_group is null loop
        v_group := queen.reader_group_v1(v_link.reader);
        v_names := array[to_json(v_link.reader), to_json(v_link.source), to_json(v_group)]::text[];
        return query
        select found.state,
               queen.json_extend_v1(
                   json_build_object(
                       'state', found.state,
                       'explanation', found.explanation,
                       'remedy', found.remedy,
                       'reader', v_link.reader,
                       'source', v_link.source,
                       'groups', array[v_group],
                       'count', found.count),
                   found.more)
        from (
            -- 1. It is behind.
            select 'reader_behind' as state,
                   concat_ws(
                       ' ',
                       format(
                           'The reader %s is %s behind its source %s.',
                           v_names[1], queen.why_messages_v1(v_link.lag), v_names[2]),
                       advice.explanation,
                       'The keeper reports: ' || v_link.detail || '.') as explanation,
                   case
                       when seek.offset is null then format(advice.remedy, variadic v_names)
                       else format(
                           'Seek the group %s to offset %s of the partition %s in %s. '
                           'The reader then misses %s.',
                           v_names[3], seek.offset, to_json(seek.partition), v_names[2],
                           queen.why_messages_v1(seek.skipped))
                   end as remedy,
                   v_link.lag as count,
                   queen.json_extend_v1(
                       json_build_object('obstacle', v_link.obstacle),
                       case
                           when seek.offset is not null
                               then json_build_object('seek', to_json(seek))
                       end) as more
            from queen.why_reader_advice_v1() as advice
            left join queen.why_reader_seek_v1(
                v_link.link, case when v_link.obstacle = 'unreadable' then v_link.detail end
            ) as seek on true
            where advice.obstacle is not distinct from v_link.obstacle
              and (v_link.obstacle is not null
                   or (
                       select queen.lag_since_v1(queues, v_link.oldest, v_link.lag)
                       from queen.queues
                       where queues.id = (v_link.link).source_id
                   ) < c_late)
            union all
            -- 2. Messages have no copy.
            select 'expired_unread',
                   format(
                       '%s of %s has deleted %s that the reader %s had not read.', words.subject,
                       v_names[2], queen.why_messages_v1(loss.messages), v_names[1]),
                   format('Remove what holds the reader up, or %s.', words.remedy),
                   loss.messages, null
            from queen.group_losses_v1((v_link.link).source_id) as loss
            cross join queen.why_loss_words_v1(
                (v_link.link).source_id, v_group, ' of ' || v_names[2]) as words
            where loss.consumer_group = v_group and queen.loss_is_recent_v1(loss.lost_at)
            union all
            -- 3. Its condition matches nothing, or it has nothing to deliver.
            select 'reader_no_match',
                   format(
                       'The reader %s has judged %s of %s, and none has met the condition %s.',
                       v_names[1], queen.why_messages_v1(counted.judged), v_names[2],
                       v_link.condition),
                   c_compare || format('After a correction, ' || c_seek_back, variadic v_names),
                   counted.judged, json_build_object('where', v_link.condition)
            from queen.reader_counts_v1(v_link.link) as counted
            where v_link.is_source and counted.judged > 0 and counted.matched = 0
            union all
            select 'reader_empty',
                   format(
                       'Nothing is pending. This queue reads %s, and has reached the end.',
                       case
                           when v_link.condition is null then 'every message of ' || v_names[2]
                           else format('%s where %s', v_names[2], v_link.condition)
                       end),
                   case when v_link.condition is not null then c_compare else '' end
                       || format('To read earlier messages, ' || c_seek_back, variadic v_names),
                   0, json_build_object('where', v_link.condition)
            where v_link.is_source and v_is_empty and v_link.lag = 0
        ) as found;
    end loop;
end
$$;
