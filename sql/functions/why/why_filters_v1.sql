-- why_filters_v1: the findings about the filtered groups of a queue.
--
-- Returns:    reader_behind and reader_no_match as why_readers_v1
-- Tables:     queues, those of reader_links_v1 and reader_counts_v1 (read)
-- Locks:      none
create or replace function queen.why_filters_v1(p_queue queen.queues)
returns table (state text, finding json)
language plpgsql stable
rows 1
as $$
declare
    c_late constant timestamptz := clock_timestamp() - interval '10 seconds';
    v_link record;
    v_names text[]; -- as in why_reader_advice_v1
begin
    if p_queue.filtered_groups is null then
        return;
    end if;
    for v_link in select * from queen.reader_links_v1(p_queue) where filter_group is not null loop
        v_names := array[
            to_json(v_link.filter_group), to_json(v_link.source), to_json(v_link.filter_group)
        ]::text[];
        return query
        select found.state,
               json_build_object(
                   'state', found.state,
                   'explanation', found.explanation,
                   'remedy', found.remedy,
                   'groups', array[v_link.filter_group],
                   'count', found.count)
        from (
            select 'reader_behind' as state,
                   concat_ws(
                       ' ',
                       format(
                           'The condition of the group %s has yet to judge %s.',
                           v_names[1], queen.why_messages_v1(v_link.lag)),
                       advice.explanation,
                       'The keeper reports: ' || v_link.detail || '.') as explanation,
                   case advice.obstacle
                       when 'unreadable'
                           then 'Read the keeper''s log. If a stored message is damaged, truncate '
                               'its partition past it.'
                       else format(advice.remedy, variadic v_names)
                   end as remedy,
                   v_link.lag as count
            from queen.why_reader_advice_v1() as advice
            where advice.obstacle is not distinct from v_link.obstacle
              and (v_link.obstacle is not null
                   or queen.lag_since_v1(p_queue, v_link.oldest, v_link.lag) < c_late)
            union all
            select 'reader_no_match',
                   format(
                       'The group %s has judged %s, and none has met the condition %s.',
                       v_names[1], queen.why_messages_v1(counted.judged), v_link.condition),
                   'If you expect messages, compare the condition with them: a missing field '
                   'matches only with not, and 5 differs from ''5''. To judge them again, delete '
                   'the group, and pop with the corrected condition.',
                   counted.judged
            from queen.reader_counts_v1(v_link.link) as counted
            where counted.judged > 0 and counted.matched = 0
        ) as found;
    end loop;
end
$$;
