-- flows_attend_v2: settles the rows of the list `rest` that the held jobs of some keys wait for.
--
-- Returns:    whether a key may have more of them
-- Algorithm:  that moves them to a faster list, unless they have ended. An `after` job needs only
--             the first that has not, so ever larger pages are read until it is found. The keys
--             share about 1,000 rows.
-- Tables, Locks: those of flow_jobs_settle_v2
create or replace function queen.flows_attend_v2(p_keys text[], p_now timestamptz)
returns boolean
language plpgsql
as $$
declare
    c_batch constant int := 1000;
    v_keys queen.flow_keys[] := array(
        select row(k.*)::queen.flow_keys
        from unnest(p_keys) as u (key), queen.flow_key_v1(u.key) as k
        where k.resting > 0 and queen.flow_key_awaits_v1(row(k.*), p_now) is not null
    );
    v_page int;
    v_tids tid[];
    v_ids uuid[];
begin
    foreach v_page in array array[1, 10, 100, c_batch] loop
        exit when v_keys = '{}';
        select array_agg(r.tid), array_agg(r.message_id)
        into v_tids, v_ids
        from unnest(v_keys) as k,
             queen.flow_resting_v1(
                 k, p_limit => least(v_page, k.resting, c_batch / cardinality(v_keys) + 1)) as r;
        if v_tids is null or queen.flow_jobs_settle_v2(v_tids) = '{}' then
            return false;
        end if;
        v_keys := array(
            select k
            from unnest(v_keys) as k
            where k.resting > 1
              and k.key <> all (array(
                      select f.key
                      from queen.flow_jobs f
                      where f.message_id = any (v_ids) and (f.watch = 'final') is true
                  ))
        );
    end loop;
    return v_keys <> '{}';
end
$$;
