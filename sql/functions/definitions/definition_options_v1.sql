-- definition_options_v1: compares a queue's options with two definitions.
--
-- Parameters: p_last  NULL = the queue has had none
-- Returns:    the options of either definition that are not yet as p_new wants them
--             wanted  NULL = its default; is_overridden  an operator has changed it
-- Tables:     none
-- Locks:      none
create or replace function queen.definition_options_v1(
    p_queue queen.queues, p_last jsonb, p_new jsonb
)
returns table (option text, stored jsonb, wanted jsonb, is_overridden boolean)
language sql stable
as $$
    select o.option, v.stored, p_new -> o.option,
           p_last is not null
               and v.stored <> coalesce(p_last -> o.option, v.standard)
               -- The queue may be older than the host's QUEEN_DEFAULT_RETRY_DELAY.
               and (p_last ? o.option or o.option <> 'retryDelay' or v.stored <> '1000')
    from queen.queue_options_v1() as o,
         to_jsonb(p_queue) as q (columns),
         lateral (
             select coalesce(nullif(q.columns -> o.col, 'null'), o.unset_value, 'null') as stored,
                    case
                        when o.is_label
                            then to_jsonb(queen.queue_default_label_v1(p_queue.name, o.option))
                        else coalesce(
                                queen.profile_defaults_v1(
                                    p_queue.profile, p_later => p_queue.later_by_default) -> o.col,
                                o.unset_value, o.default_value)
                    end as standard
         ) as v
    where (p_new ? o.option or p_last ? o.option)
      -- A first definition may change the profile, and with it each default that it does not send.
      and (p_last is null or v.stored <> coalesce(p_new -> o.option, v.standard))
    order by o.place;
$$;
