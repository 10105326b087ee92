-- commits with the functions
-- schema.sql describes what is new.
create table queen.filter_origins (
    partition_id uuid not null references queen.log_catalog (id) on delete cascade,
    "offset" bigint not null,
    source_offset bigint not null,
    primary key (partition_id, "offset")
);
create index filter_origins_source on queen.filter_origins (partition_id, source_offset);

-- Only a database with the functions of 2.0.0 has hidden queues, so the loop may call those.
do $$
declare
    v_hidden queen.queues;
    v_source queen.queues;
    v_names text[];
begin
    for v_hidden in select * from queen.queues where filter_of is not null order by id loop
        select * into v_source from queen.queues where id = v_hidden.filter_of;
        update queen.queues set priority = v_source.priority where id = v_hidden.id;

        -- 1. Every partition of copies gets its source's partition back, if that was retired.
        v_names := array(select name from queen.log_catalog where queue_id = v_hidden.id);
        perform queen.push_partitions_v1(
            array_fill(v_source.name, array[cardinality(v_names)]), v_names, null, false)
        where v_names <> '{}';

        -- 2. Dead letters, traces and receipts move to the source's messages.
        perform queen.filter_letters_return_v1(array[v_hidden.name], p_limit => null);
        update queen.message_traces trace
        set partition_id = original.id
        from queen.log_catalog copies
        join queen.log_catalog original
            on original.queue_id = v_source.id and original.name = copies.name
        where copies.queue_id = v_hidden.id and trace.partition_id = copies.id;
        insert into queen.job_receipts (partition_id, "offset", created_at, check_at, digest)
        select original.id, origin, receipt.created_at, receipt.check_at, receipt.digest
        from queen.log_catalog copies
        join queen.log_catalog original
            on original.queue_id = v_source.id and original.name = copies.name
        join queen.job_receipts receipt on receipt.partition_id = copies.id
        cross join queen.filter_origin_v1(copies.id, receipt."offset") as origin
        where copies.queue_id = v_hidden.id and origin is not null
        on conflict
        do nothing;

        -- 3. The group loses the cursors that pops by labels gave it in the source.
        delete from queen.consumer_groups_metadata
        where queue_id = v_source.id and consumer_group = v_hidden.filter_group;
        delete from queen.log_groups
        where queue_id = v_source.id and consumer_group = v_hidden.filter_group;
        if found then
            update queen.queues
            set removed_groups = array_remove(removed_groups, v_hidden.filter_group)
                || v_hidden.filter_group
            where id = v_source.id;
            perform queen.log_cleanup_begin_v2(v_source.id, v_hidden.filter_group);
            perform queen.queue_size_forget_v1(v_source.id);
        end if;
    end loop;
end
$$;
