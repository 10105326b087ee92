-- flows_attend_v1: settles the open jobs that the held jobs of some keys wait for, if they are in the list `rest`.
--
-- Algorithm:  that moves them to `place` or `final`, unless they have ended. An `after` job needs only the first that
--             has not, so ever larger pages are read until it is found. The ends leave a wake-up for what is left.
-- Tables, Locks: those of flow_jobs_settle_v2
create or replace function queen.flows_attend_v1(p_keys text[], p_now timestamptz)
returns void
language plpgsql
as $$
declare
    v_page int;
begin
    foreach v_page in array '{1,10,100,1000}'::int[] loop
        exit when queen.flow_jobs_settle_v2(array(
            select o.tid
            from unnest(p_keys) as k (key)
            cross join lateral queen.flow_rows_v1(k.key, 'held', 1, 2, 1) as h
            cross join lateral (
                select x.ctid as tid, x.watch, x.check_at from queen.flow_jobs x
                where x.key = h.key and x.state = 'open'
                order by x.kind, x.due_at, x.message_id
                limit case when h.due_at > p_now then 0
                           when h.kind = 1 then h.concurrency
                           when (select f.watch = 'rest'
                                 from queen.flow_rows_v1(h.key, 'open', 0, 2, 1) as f) then v_page
                           else 0 end) as o
            where h.kind = 2 or (o.watch = 'rest' and o.check_at is null)
            limit 1000)) = '{}';
    end loop;
end
$$;
