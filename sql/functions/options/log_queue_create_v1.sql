-- log_queue_create_v1: creates the queues of these names that do not exist, with the defaults of the columns and of the host.
--
-- Parameters: p_names       queue names; NULL and empty ones are passed over
--             p_adoptable   they get no message yet, so configure may treat them as new (schedule_queue_adopt_v1)
--             p_partitions  aligned with p_names. A write to the job partition gives its queue the profile jobs.
-- Returns:    nothing
-- Algorithm:  a name without a dot is its own namespace, as in Queen MQ. That is not the label's
--             default, or a replacement of a stored queue's options would put it into a namespace.
-- Tables:     queues (insert, update), queue_changes (insert)
-- Locks, in order: the inserted queues rows, ascending by name.
create or replace function queen.log_queue_create_v1(p_names text[], p_adoptable boolean default false,
                                                     p_partitions text[] default null)
returns void
language plpgsql
as $$
declare
    v_defaults jsonb;
    v_created uuid[];
    v_ids uuid[];
begin
    with created as (
        insert into queen.queues (id, name, namespace, task, made_by_schedule, unconfigured,
                                  retry_delay)
        select queen.uuid_v7_v1(), n.name,
               case when position('.' in n.name) = 0 then queen.name_plain_v1(n.name)
                    else queen.queue_default_label_v1(n.name, 'namespace') end,
               queen.queue_default_label_v1(n.name, 'task'),
               nullif(p_adoptable, false), true, queen.retry_delay_default_v1()
        from (select distinct u.name from unnest(p_names) as u (name)) as n
        where n.name <> ''
          and (select true from queen.queues q where q.name = n.name) is null
        order by n.name
        on conflict (name) do nothing
        returning id
    )
    select array_agg(c.id) into v_created from created c;
    if v_created is null then
        return;
    end if;
    for v_defaults, v_ids in
        select queen.profile_defaults_v1(
                   case when q.name in (select u.name from unnest(p_names, p_partitions) as u (name, partition)
                                        where u.partition = queen.job_partition_name_v1())
                        then 'jobs' else queen.host_default_v1('profile') end),
               array_agg(q.id)
        from queen.queues q where q.id = any (v_created) group by 1
    loop
        continue when v_defaults = '{}';
        execute format('update queen.queues set (%1$s) = (select %1$s from jsonb_populate_record(null::queen.queues, $1)) where id = any ($2)',
                       (select string_agg(quote_ident(k), ', ') from jsonb_object_keys(v_defaults) as k))
        using v_defaults, v_ids;
        perform queen.queue_change_add_v1(q.name) from queen.queues q
        where q.id = any (v_ids) and queen.spread_in_effect_v1(q.spread, q.lease_scope) <> queen.spread_default_v1();
    end loop;
end
$$;
