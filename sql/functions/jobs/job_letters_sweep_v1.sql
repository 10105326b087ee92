-- job_letters_sweep_v1: one bounded step of job_letters_settle_v1 for the cursors that have rewound
-- dead letters. Those of a removed group count again.
--
-- Returns:    how many it has changed; 0 also if another host is at it
-- Algorithm:  a visit to a cursor counts as 100 rows. The next step goes on behind the last cursor
--             (system_state 'job_letters_walk').
-- Tables:     log_dlq (update), log_groups (read), system_state (upsert, delete), those of
--             job_letters_settle_v1
-- Locks, in order: advisory (try), the dead letters FOR UPDATE SKIP LOCKED, system_state
create or replace function queen.job_letters_sweep_v1(p_max_rows int)
returns bigint
language plpgsql
set enable_incremental_sort = off
as $$
declare
    c_key constant text := 'job_letters_walk';
    c_saved constant jsonb := (select s.value from queen.system_state s where s.key = c_key);
    v_group_id bigint := coalesce((c_saved ->> 0)::bigint, 0);
    v_id uuid := coalesce(c_saved ->> 1, '00000000-0000-0000-0000-000000000000');
    v_group queen.log_groups;
    v_rows bigint;
    v_total bigint := 0;
begin
    if not pg_try_advisory_xact_lock(hashtextextended('queen.job_letters_sweep', 42)) then
        return 0;
    end if;
    for visit in 1 .. greatest(p_max_rows / 100, 1) loop
        select d.rewound_for, d.partition_id
        into v_group_id, v_id
        from queen.log_dlq d
        where d.rewound_for is not null and (d.rewound_for, d.partition_id) > (v_group_id, v_id)
        order by d.rewound_for, d.partition_id
        limit 1;
        exit when not found;
        select * into v_group from queen.log_groups g where g.id = v_group_id;
        if found then
            v_rows := queen.job_letters_settle_v1(v_group, v_id, null, p_max_rows);
        else
            update queen.log_dlq d
            set rewound_for = null
            where d.id = any (array(
                          select x.id
                          from queen.job_letters_rewound_v1(
                                   v_group_id, v_id, 0, 1::bigint << 62) as l,
                               lateral (
                                   select y.id
                                   from queen.log_dlq y
                                   where y.id = l.id and (y.rewound_for = v_group_id) is true
                                   for update skip locked
                               ) as x
                          limit p_max_rows
                      ));
            get diagnostics v_rows = row_count;
        end if;
        v_total := v_total + v_rows;
        exit when v_total >= p_max_rows;
    end loop;
    if v_id is not null then
        insert into queen.system_state (key, value)
        values (c_key, jsonb_build_array(v_group_id, v_id))
        on conflict (key)
        do update
        set value = excluded.value, updated_at = now();
    elsif c_saved is not null then
        delete from queen.system_state s where s.key = c_key;
    end if;
    return v_total;
end
$$;
