-- filter_open_v1: finds the hidden queue of a filtered group, and creates it at the first pop.
--
-- Parameters: p_condition  in the text form; '' takes everything; NULL = the caller names none
--             p_mode, p_from, p_conflate  of the pop, as of log_group_register_v1
-- Returns:    name  the stored one; NULL if the group is not filtered and p_condition is NULL
--             is_new  this call has created it
-- Raises:     SQLSTATE 22R09; QG001 at the first pop if p_mode is 'existing'; those of
--             filter_create_v1
-- Tables:     queues (read), those of filter_create_v1
-- Locks:      at the first pop, that of readers_turn_v1, then those of filter_create_v1
create or replace function queen.filter_open_v1(
    p_queue text,
    p_group text,
    p_condition text,
    p_mode text,
    p_from text,
    p_conflate boolean,
    out name text,
    out is_new boolean
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_name constant text := queen.name_filter_v1(p_queue, p_group);
    v_stored text;
begin
    is_new := false;
    for v_try in 1 .. 2 loop
        select queues.name, coalesce(queues.reads_where, '')
        into name, v_stored
        from queen.queues
        where queues.name = c_name;
        if v_stored <> p_condition then
            raise exception 'the group "%" is filtered by another condition: %; send that one, '
                'change it with POST /api/v1/consumer-groups/:group/subscription, or use '
                'another group',
                left(p_group, 64), coalesce(nullif(left(v_stored, 100), ''), '[]')
                using errcode = '22R09';
        elsif found or p_condition is null then
            return;
        elsif p_mode = 'existing' then
            raise exception 'the pop may not choose for its group' using errcode = 'QG001';
        end if;
        perform queen.readers_turn_v1(p_queue);
    end loop;
    perform queen.filter_create_v1(p_queue, p_group, p_condition, p_mode, p_from, p_conflate);
    select c_name, true into name, is_new;
end
$$;
