-- reader_configured_v1: brings the rows of queue_sources into line with a queue's new options.
--
-- Algorithm:  a wider condition shows more of a source, so every change of a reader's intake needs
--             the right to each source that it keeps.
-- Raises:     SQLSTATE 22R02 and 22R06, and those of reader_link_v1
-- Tables:     queue_sources (update), those of the functions called
-- Locks:      its rows of queue_sources, and those of the functions called. The caller holds the
--             queue's row, and the lock of readers_turn_v1 if the sources change.
create or replace function queen.reader_configured_v1(p_old queen.queues, p_new queen.queues)
returns void
language plpgsql
as $$
declare
    c_intake_changes constant boolean :=
        (p_old.reads_from, p_old.reads_where, p_old.reads_partition_by)
        is distinct from (p_new.reads_from, p_new.reads_where, p_new.reads_partition_by);
    v_name text;
    v_kept record;
    v_link queen.queue_sources;
begin
    -- 1. A source must not become a job queue.
    if queen.spread_in_effect_v1(p_new.spread, p_new.lease_scope) < 0
        and p_new.filtered_groups is not null
    then
        raise exception 'queue "%" has filtered groups, so it cannot be a job queue; delete them '
            'first',
            left(queen.name_plain_v1(p_new.name), 64)
            using errcode = '22R02';
    end if;
    if queen.spread_in_effect_v1(p_new.spread, p_new.lease_scope) < 0
        and exists (
            select
            from queen.queue_sources link
            where link.source_id = p_new.id and queen.reader_needs_source_v1(link)
        )
    then
        raise exception 'queue "%" is the source of a reading queue, so it cannot be a job '
            'queue; remove it from the option from, and let the reader catch up',
            left(queen.name_plain_v1(p_new.name), 64)
            using errcode = '22R02';
    end if;

    -- 2. Record where its copies go, which also depends on other options than those of a reader.
    if p_new.reads_from is not null then
        perform queen.reader_origins_add_v1(p_new);
    end if;
    if not c_intake_changes and p_old.reads_dedup_by is not distinct from p_new.reads_dedup_by then
        return;
    end if;

    -- 3. Check the caller's rights.
    select listed.name
    into v_name
    from queen.reader_sources_v1(p_new) as listed
    where c_intake_changes and not queen.scope_has_v1(listed.stored_name);
    if found then
        raise exception 'from "%": the token does not cover this queue', left(v_name, 64)
            using errcode = '22R06';
    end if;
    if p_new.name = '' and p_new.reads_from is not null then
        raise exception 'from needs a queue with a name' using errcode = '22023';
    end if;

    -- 4. Keep the old rule for each source's backlog, and count anew where the condition changes.
    for v_kept in
        select link.group_id, listed.condition is distinct from earlier.condition as counts_anew
        from queen.reader_sources_v1(p_new) as listed
        join queen.reader_sources_v1(p_old) as earlier on earlier.name = listed.name
        join queen.queues source on source.name = listed.stored_name
        join queen.queue_sources link on link.reader_id = p_new.id and link.source_id = source.id
        where (listed.condition, p_new.reads_partition_by, p_new.reads_dedup_by)
            is distinct from (earlier.condition, p_old.reads_partition_by, p_old.reads_dedup_by)
    loop
        perform queen.reader_rule_keep_v1(v_kept.group_id, p_old);
        update queen.queue_sources link
        set condition_version = link.condition_version + 1
        where link.group_id = v_kept.group_id and v_kept.counts_anew;
    end loop;

    -- 5. Remove and add sources.
    for v_link in
        select link.*
        from queen.queue_sources link
        join queen.queues source on source.id = link.source_id
        where link.reader_id = p_new.id
          and not link.is_leaving
          and source.name not in (select stored_name from queen.reader_sources_v1(p_new))
    loop
        perform queen.reader_leave_v1(v_link, p_old);
    end loop;
    for v_name in
        select listed.stored_name
        from queen.reader_sources_v1(p_new) as listed
        where listed.stored_name not in (select stored_name from queen.reader_sources_v1(p_old))
        order by listed.place
    loop
        perform queen.reader_link_v1(p_old, p_new, v_name);
    end loop;
end
$$;
