-- filter_lag_v1: whether a call of a filtered group should wait for the keeper.
--
-- Parameters: p_hidden  the stored name
--             p_upto    only messages that were pushed until then count. After the clock has
--                 stepped back, so do those with a time in the future.
--             p_want    messages that would fill the caller's answer; NULL = no number would
--             p_partition  from which the caller takes them; NULL = any
-- Returns:    is_behind   the keeper has yet to judge such a message, and nothing is known to stop
--                 it
--             is_stocked  with is_behind: the group can claim p_want messages already
-- Tables:     queues, queue_sources, log_groups, those of the functions called (read)
-- Locks:      none
create or replace function queen.filter_lag_v1(
    p_hidden text,
    p_upto timestamptz,
    p_want int,
    p_partition text,
    out is_behind boolean,
    out is_stocked boolean
)
language plpgsql
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    v_filter record;
begin
    select false, false into is_behind, is_stocked;
    select hidden.id, hidden.filter_group, place.queue_id as source_id, place.id as place_id,
           place.consumer_group as place, place.seeding,
           make_interval(secs => greatest(source.delayed_processing, source.window_buffer)) as delay
    into v_filter
    from queen.queues hidden
    join queen.queue_sources link on link.reader_id = hidden.id
    join queen.queues source on source.id = link.source_id
    join queen.log_groups place on place.id = link.group_id
    where hidden.name = p_hidden
      and (link.obstacle_at between c_now - interval '3 seconds' and clock_timestamp())
          is not true
      and queen.claim_pause_v1(source, place.consumer_group) is null;
    if not found then
        return;
    end if;
    is_behind := v_filter.seeding or exists (
        select
        from queen.log_listed_v1(v_filter.source_id, v_filter.place_id) as work,
             queen.cursor_lag_v1(work.partition_id, v_filter.place) as backlog
        where backlog.lag > 0
          and (backlog.oldest <= p_upto - v_filter.delay
               or backlog.oldest > c_now and v_filter.delay = '0')
    );
    if is_behind then
        is_behind := not (select switches.push from queen.maintenance_get_v1() as switches);
    end if;
    if is_behind and p_want is not null then
        select coalesce(sum(ready.sure), 0) >= p_want
        into is_stocked
        from (
            select listed.sure
            from queen.log_pop_pending_v2(
                array[v_filter.id], p_partition, v_filter.filter_group, c_now,
                p_want => p_want) as listed
            where listed.claimable_at < c_now
            limit p_want
        ) as ready;
    end if;
end
$$;
