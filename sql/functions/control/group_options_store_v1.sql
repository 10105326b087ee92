-- group_options_store_v1: the one writer of queues.group_overrides.
--
-- Parameters: p_overrides  all that the group shall have; {} = none
-- Raises:     SQLSTATE 22023 if too many groups of the queue have options
-- Algorithm:  every claim reads that row anyway, and its triggers wake the polls of all hosts.
-- Tables:     queues (update)
-- Locks:      the caller holds the queues row
create or replace function queen.group_options_store_v1(
    p_queue_id uuid, p_group text, p_overrides jsonb
)
returns void
language plpgsql
as $$
declare
    c_most constant int := 200; -- the queue's answer and its export list them all
    v_groups jsonb := (
        select coalesce(queues.group_overrides, '{}') - p_group
        from queen.queues
        where queues.id = p_queue_id
    );
begin
    if p_overrides <> '{}' then
        if (select count(*) from jsonb_object_keys(v_groups)) >= c_most then
            raise exception '% groups of the queue have options of their own, which is the limit; '
                'delete a group that is no longer used, or set the options on the queue', c_most
                using errcode = '22023';
        end if;
        v_groups := v_groups || jsonb_build_object(p_group, p_overrides);
    end if;
    update queen.queues set group_overrides = nullif(v_groups, '{}') where queues.id = p_queue_id;
end
$$;
