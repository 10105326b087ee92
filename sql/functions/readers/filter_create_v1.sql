-- filter_create_v1: creates the hidden queue of a filtered group, and begins its intake.
--
-- Parameters: as of filter_open_v1
-- Raises:     SQLSTATE 22R02, 22R08, and those of filter_place_inherit_v1 and reader_link_v1
-- Algorithm:  the place in the source starts where the pop asks, and the group wants every copy.
-- Tables:     queues (insert, update), consumer_groups_metadata (update), those of the
--             functions called
-- Locks, in order: the source's row FOR UPDATE, which waits for seeks and positions; those of
--             filter_place_inherit_v1 and reader_link_v1. The caller holds that of readers_turn_v1.
create or replace function queen.filter_create_v1(
    p_queue text, p_group text, p_condition text, p_mode text, p_from text, p_conflate boolean
)
returns void
language plpgsql
as $$
declare
    c_title constant text := left(queen.name_plain_v1(p_queue), 64);
    v_source queen.queues;
    v_hidden queen.queues;
begin
    -- 1. Check the source and the group.
    select * into v_source from queen.queues where queues.name = p_queue for update;
    if not found then
        raise exception 'queue "%" does not exist, and a pop with where does not create it', c_title
            using errcode = '22R08';
    elsif queen.queue_has_jobs_v1(v_source) then
        raise exception 'where needs an ordered queue, but "%" is a job queue or has held jobs; '
            'push each kind of job to a queue of its own', c_title
            using errcode = '22R02';
    end if;
    perform queen.filter_place_inherit_v1(v_source, p_group);

    -- 2. Create the hidden queue, and its place in the source.
    insert into queen.queues (
        name, filter_of, filter_group, reads_from, reads_where, reads_start, spread, lease_scope,
        dedup_window_seconds)
    values (
        queen.name_filter_v1(p_queue, p_group), v_source.id, p_group,
        jsonb_build_array(queen.name_plain_v1(p_queue)), nullif(p_condition, ''),
        case p_mode when 'all' then 'all' else 'now' end, 0, 'partition', 0)
    returning *
    into v_hidden;
    update queen.queues -- its trigger gives the hidden queue its options
    set filtered_groups = queues.filtered_groups || p_group
    where queues.id = v_source.id;
    perform queen.reader_link_v1(v_hidden, v_hidden, p_queue, p_from);

    -- 3. Subscribe the group. Reports show the start of its place.
    perform queen.log_group_register_v1(
        array[v_hidden.id], array[p_group], '{all}', '{""}', array[p_conflate]);
    update queen.consumer_groups_metadata metadata
    set (subscription_mode, subscription_timestamp, epoch) = (
        select place.subscription_mode, place.subscription_timestamp, place.epoch
        from queen.group_metadata_v1(v_source.id, queen.filter_place_v1(p_group)) as place
    )
    where metadata.queue_id = v_hidden.id and metadata.consumer_group = p_group;
end
$$;
