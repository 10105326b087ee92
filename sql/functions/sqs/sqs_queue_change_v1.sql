-- sqs_queue_change_v1: SetQueueAttributes, TagQueue and UntagQueue. What the call does not name
-- stays.
--
-- Parameters: p_untag  an array of keys
--             p_admin  as of configure_v2
-- Returns:    as configure_v2
-- Algorithm:  a VisibilityTimeout replaces the default group's own leaseTime, which would hide it.
-- Raises:     22Q01 to 22Q05, 22L01
-- Tables:     queues (update), those of configure_v2 and group_options_store_v1
-- Locks:      the queues row FOR UPDATE
create or replace function queen.sqs_queue_change_v1(
    p_queue text,
    p_attributes jsonb,
    p_tags jsonb,
    p_untag jsonb,
    out answer jsonb,
    out warnings jsonb,
    out changed text[],
    out weakened text[],
    p_admin boolean default false
)
language plpgsql
as $$
declare
    c_group constant text := '__QUEUE_MODE__';
    v_queue queen.queues;
    v_replaces_own boolean;
    v_options jsonb;
    v_cached text; -- what workers may remember
begin
    select *
    into v_queue
    from queen.queues q
    where q.name = p_queue
    for update;
    if not found then
        raise exception 'the queue does not exist' using errcode = '22Q05';
    end if;
    v_cached := (select f::text from queen.sqs_queue_find_v1(p_queue) as f);
    v_options := queen.sqs_queue_options_v1(
        v_queue,
        queen.sqs_attributes_given_v1(p_attributes, queen.sqs_is_fifo_v1(v_queue)),
        (coalesce(v_queue.sqs -> 'tags', '{}') || p_tags)
            - array(select jsonb_array_elements_text(p_untag)));
    v_replaces_own :=
        p_attributes ? 'VisibilityTimeout' and v_queue.group_overrides -> c_group ? 'lease_time';
    if v_replaces_own then
        perform queen.group_options_store_v1(
            v_queue.id, c_group, (v_queue.group_overrides -> c_group) - 'lease_time');
    end if;
    select *
    into answer, warnings, changed, weakened
    from queen.configure_v2(
        p_queue, jsonb_build_object('options', v_options), p_admin, p_literal => true);
    if v_queue.protected
        and (v_replaces_own
             or exists (
                 select
                 from jsonb_each(v_options) as o
                 where o.value <> coalesce(answer -> 'options' -> o.key, 'null')
             ))
    then
        raise exception 'the queue is protected; an admin can change it with queenctl '
            'configure --override'
            using errcode = '22Q04';
    end if;
    if v_replaces_own then
        changed := array_remove(changed, 'leaseTime') || 'leaseTime'::text;
    end if;
    perform queen.queue_change_add_v1(p_queue)
    from queen.sqs_queue_find_v1(p_queue) as f
    where f::text <> v_cached;
    update queen.queues q
    set sqs_changed_at = clock_timestamp()
    where q.id = v_queue.id and changed <> '{}' and p_attributes <> '{}';
end
$$;
