-- flow_list_read_v1: a list's first or last rows within a range of numbers.
--
-- Returns:    next     the number of the row that follows them; NULL = the range has no other
--             numbers  those of the list, without the ones that the read has found unused
-- Tables:     flow_jobs (read)
-- Locks:      none
create or replace function queen.flow_list_read_v1(
    p_list queen.flow_lists,
    p_within int8range,
    p_limit int,
    p_backwards boolean default false,
    out tids tid[],
    out next bigint,
    out numbers int8multirange
)
language plpgsql stable
as $$
declare
    c_near constant int := 4; -- a shorter gap costs less to read than to skip
    c_spans constant int8range[] := array(
        select s
        from unnest(p_list.numbers * multirange(p_within)) as s
        order by case when p_backwards then -lower(s) else lower(s) end
    );
    v_used int8multirange;
begin
    select coalesce((array_agg(r.tid))[:p_limit], '{}'),
           (array_agg(r.number))[p_limit + 1],
           coalesce(range_agg(int8range(r.number, r.number + c_near)), '{}')
    into tids, next, v_used
    from (
        select f.*
        from unnest(c_spans) as s
        cross join lateral (
            -- The array keeps `watch` in the order, so that only flow_jobs_listed can serve it.
            (
                select x.ctid, x."offset"
                from queen.flow_jobs x
                where not p_backwards
                  and x.watch <> 'failed'
                  and x.watch = any (array[p_list.watch])
                  and x.partition_id = p_list.partition_id
                  and x."offset" >= lower(s)
                  and x."offset" < upper(s)
                order by x.watch, x."offset"
            )
            union all
            (
                select x.ctid, x."offset"
                from queen.flow_jobs x
                where p_backwards
                  and x.watch <> 'failed'
                  and x.watch = any (array[p_list.watch])
                  and x.partition_id = p_list.partition_id
                  and x."offset" >= lower(s)
                  and x."offset" < upper(s)
                order by x.watch desc, x."offset" desc
            )
            union all
            (
                select x.ctid, uuid_hash(x.message_id)
                from queen.flow_jobs x
                where p_list.watch = 'failed'
                  and x.watch = 'failed'
                  and uuid_hash(x.message_id) >= lower(s)
                  and uuid_hash(x.message_id) < upper(s)
                order by uuid_hash(x.message_id)
            )
        ) as f (tid, number)
        limit p_limit + 1
    ) as r;
    numbers := p_list.numbers
        - (multirange(
               p_within
                   * case
                       when p_backwards then int8range(next, null)
                       else int8range(null, next)
                   end) - v_used);
end
$$;
