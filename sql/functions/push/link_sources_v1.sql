-- link_sources_v1: the segments that hold the sources of links, or the holders of their ids.
--
-- Parameters: the arrays are aligned; p_partition_ids counts where p_queues is NULL
--             p_are_targets  the worker has checked that the caller may push to the queues
-- Returns:    a row for each link, in order, until about 16 MiB are unpacked; always at least one.
--             base_offset  NULL if there is no such message, or the caller may not see it
--             blob         NULL if it is the segment that was returned last
-- Algorithm:  one statement finds each distinct partition, and one the segments: a statement or a
--             call of scope_partition_v1 for each link would cost many times its index scans
-- Tables:     queues, log_catalog, log_partitions, log_segments (read)
-- Locks:      none
create or replace function queen.link_sources_v1(
    p_partition_ids uuid[], p_queues text[], p_partitions text[], p_offsets bigint[],
    p_are_targets boolean default false
)
returns table (base_offset bigint, blob bytea)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    v_ids uuid[];
    v_link record;
    v_last_id uuid;
    v_last_base bigint;
    v_bytes bigint := 0;
begin
    with places as materialized (
        select array_agg(u.ord) as links,
               (
                   select p.id
                   from (
                            select case
                                when u.queue is null
                                    then queen.partition_shown_v1(queen.job_partition_v1(u.id))
                                else (
                                        select k.id
                                        from queen.queues q,
                                             queen.log_catalog_named_v1(
                                                 q.id,
                                                 queen.partition_meant_v1(q.id, u.name, u.off)) as k
                                        where q.name = u.queue
                                    )
                            end as id
                            offset 0
                        ) as p,
                        queen.log_queue_of_v1(p.id) as q
                   where p_are_targets or queen.scope_has_v1(q.name)
               ) as id
        from (
            select x.id, x.queue, x.name,
                   case when x.name = 'Default' then p_offsets[x.ord] end as off,
                   x.ord
            from unnest(p_partition_ids, p_queues, p_partitions)
                with ordinality as x (id, queue, name, ord)
        ) as u
        group by u.id, u.queue, u.name, u.off
    )
    select array_agg(p.id order by l.ord)
    into v_ids
    from places p, unnest(p.links) as l (ord);

    for v_link in
        select u.id, s.base_offset, s.blob
        from unnest(v_ids, p_offsets) with ordinality as u (id, off, ord)
        left join queen.log_segments_at_v1(array[u.id], array[u.off]) as s on true
        order by u.ord
    loop
        base_offset := v_link.base_offset;
        blob := null;
        if base_offset is not null
            and (v_link.id, base_offset) is distinct from (v_last_id, v_last_base)
        then
            exit when v_bytes >= 16 << 20;
            blob := v_link.blob;
            v_bytes := v_bytes + greatest(queen.log_segment_size_v1(blob), length(blob));
            v_last_id := v_link.id;
            v_last_base := base_offset;
        end if;
        return next;
    end loop;
end
$$;
