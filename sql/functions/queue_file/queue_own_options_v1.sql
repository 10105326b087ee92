-- queue_own_options_v1: the options that a queue file must list to describe this queue.
--
-- Returns:    an object of those that differ from the defaults of its profile, in the order of the
--             form. A pause is left out. A reader that lacks retention has retentionEnabled false,
--             or a new queue from that file would take its source's retention.
-- Tables:     none
-- Locks:      none
create or replace function queen.queue_own_options_v1(p_queue queen.queues)
returns json
language plpgsql stable
as $$
declare
    -- A job queue of 0.4.0 keeps that release's profile only while the file lists its spread.
    c_spreads constant boolean := p_queue.lease_scope is null and p_queue.spread > 0;
    c_defaults constant jsonb :=
        queen.profile_defaults_v1(p_queue.profile, c_spreads) - 'profile'
            - case when c_spreads then 'spread' else '' end;
    c_stored constant jsonb :=
        to_jsonb(p_queue)
            || jsonb_build_object(
                'profile', case
                    when 'jobs' in (p_queue.profile, queen.host_default_v1('profile'))
                        then coalesce(p_queue.profile, 'none')
                end);
begin
    return (
        select coalesce(json_object_agg(o.option, v.value order by o.place), '{}')
        from queen.queue_options_v1() as o,
             -- An older queue lacks what its profile has gained since.
             coalesce(
                 nullif(c_stored -> o.col, 'null'),
                 case when c_defaults ? o.col then o.unset_value end) as v (value)
        where o.option <> 'paused'
          and v.value not in (
              'null',
              case
                  when o.is_label
                      then to_jsonb(queen.queue_default_label_v1(p_queue.name, o.option))
                  when o.option = 'retentionEnabled'
                      and p_queue.reads_from is not null
                      and not queen.queue_has_retention_v1(p_queue)
                      then 'null'
                  else coalesce(c_defaults -> o.col, o.default_value)
              end)
    );
end
$$;
