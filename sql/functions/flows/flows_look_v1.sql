-- flows_look_v1: settles the rows that the cursors have passed, and the next page of each list (README.md).
--
-- Returns:    whether any of them was open
-- Algorithm:  the session remembers where each list goes on, and by how much its page grows. Any position is right,
--             so a pooler may share the session.
-- Tables, Locks: those of flows_passed_v1 and flow_jobs_settle_v1
create or replace function queen.flows_look_v1()
returns boolean
language plpgsql
as $$
declare
    c_walks constant jsonb := nullif(current_setting('queen.flow_walks', true), '');
    v_walks jsonb := '{}';
    v_pages jsonb;
    v_places tid[] := array(select p.place from queen.flows_passed_v1() as p);
    v_changed tid[];
    v_list record;
    v_open boolean := false;
begin
    for v_list in
        select l.name, p.places[:l.size] as places, p.times[l.size + 1] as next_at, p.ids[l.size + 1] as next_id
        from (select x.name, least(x.size + 4 * coalesce((c_walks -> x.name -> 'changes')::int, 0), 1000) as size,
                     coalesce((c_walks -> x.name ->> 'at')::timestamptz, '-infinity') as at,
                     coalesce((c_walks -> x.name ->> 'id')::uuid, '00000000-0000-0000-0000-000000000000') as id
              from (values ('new', 10), ('final', 100), ('place', 100), ('retry', 20), ('rest', 10), ('failed', 10),
                           ('cooling', 10)) as x (name, size)
              offset 0) as l
        cross join lateral (
            select array_agg(f.place) as places, array_agg(f.due_at) as times, array_agg(f.message_id) as ids
            from (select x.ctid as place, x.due_at, x.message_id from queen.flow_jobs x
                  where x.watch = l.name and (x.due_at, x.message_id) >= (l.at, l.id)
                  order by x.due_at, x.message_id limit l.size + 1) as f) as p
        where p.places is not null or c_walks ? l.name
    loop
        v_places := v_places || v_list.places;
        v_open := v_open or v_list.name not in ('failed', 'cooling');
        if v_list.next_id is not null then
            v_pages := coalesce(v_pages, '[]') || to_jsonb(v_list);
        end if;
    end loop;
    v_changed := queen.flow_jobs_settle_v1(v_places);
    if v_pages is not null then
        select jsonb_object_agg(p.name, jsonb_build_object('at', p.next_at, 'id', p.next_id, 'changes', (
                   select count(*) from unnest(p.places) as x where x = any (v_changed))))
        into v_walks
        from jsonb_to_recordset(v_pages) as p (name text, places tid[], next_at timestamptz, next_id uuid);
    end if;
    perform set_config('queen.flow_walks', v_walks::text, false);
    return v_open or v_changed <> '{}';
end
$$;
