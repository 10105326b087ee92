-- flows_look_v1: settles the rows that the cursors have passed, those whose check_at has come, and the next page of
-- each list (README.md).
--
-- Returns:    whether any of them was open
-- Tables:     flow_walks (insert, update, delete), those of flows_passed_v2 and flow_jobs_settle_v2
-- Locks:      those of flow_jobs_settle_v2; the caller holds the advisory lock, which covers flow_walks
create or replace function queen.flows_look_v1()
returns boolean
language plpgsql
as $$
declare
    v_tids tid[] := array(select p.tid from queen.flows_passed_v2() as p
                            union all
                            (select f.ctid from queen.flow_jobs f where f.check_at <= statement_timestamp()
                             order by f.check_at limit 1000));
    v_pages jsonb := '[]'; -- of the lists that go on
    v_changed tid[];
    v_list record;
    v_open boolean := false;
begin
    for v_list in
        select l.name, l.resumed, p.tids[:l.size] as tids, p.times[l.size + 1] as next_at,
               p.ids[l.size + 1] as next_id
        from (select x.name, w.watch is not null as resumed, least(x.size + 4 * coalesce(w.changes, 0), 1000) as size,
                     coalesce(w.due_at, '-infinity') as at,
                     coalesce(w.message_id, '00000000-0000-0000-0000-000000000000') as id
              from (values ('new', 10), ('final', 100), ('place', 100), ('rest', 10), ('failed', 10)) as x (name, size)
              left join queen.flow_walks w on w.watch = x.name
              offset 0) as l
        cross join lateral (
            select array_agg(f.tid) as tids, array_agg(f.due_at) as times, array_agg(f.message_id) as ids
            from (select x.ctid as tid, x.due_at, x.message_id from queen.flow_jobs x
                  where x.watch = l.name and (x.due_at, x.message_id) >= (l.at, l.id)
                  order by x.due_at, x.message_id limit l.size + 1) as f) as p
        where p.tids is not null or l.resumed
    loop
        v_tids := v_tids || v_list.tids;
        v_open := v_open or v_list.name <> 'failed';
        if v_list.next_id is not null then
            v_pages := v_pages || to_jsonb(v_list);
        elsif v_list.resumed then
            delete from queen.flow_walks w where w.watch = v_list.name;
        end if;
    end loop;
    v_changed := queen.flow_jobs_settle_v2(v_tids);
    if v_pages <> '[]' then
        insert into queen.flow_walks (watch, due_at, message_id, changes)
        select p.name, p.next_at, p.next_id, (select count(*) from unnest(p.tids) as x where x = any (v_changed))
        from jsonb_to_recordset(v_pages) as p (name text, tids tid[], next_at timestamptz, next_id uuid)
        on conflict (watch) do update
        set due_at = excluded.due_at, message_id = excluded.message_id, changes = excluded.changes;
    end if;
    return v_open or v_changed <> '{}';
end
$$;
