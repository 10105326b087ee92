-- flows_check_v1: settles the jobs that wake-ups name, because a retry is due or a cooldown is
-- over.
--
-- Parameters: p_wakeups  NULL = none
-- Algorithm:  a row that was locked is still due afterwards, and gets another wake-up.
-- Tables, Locks: those of flow_jobs_settle_v2 and flows_wake_v1
create or replace function queen.flows_check_v1(p_wakeups queen.flow_agenda[], p_now timestamptz)
returns void
language plpgsql strict
as $$
begin
    perform queen.flow_jobs_settle_v2(
        array(
            select f.ctid
            from queen.flow_jobs f
            where f.message_id = any (array(select w.message_id from unnest(p_wakeups) as w))
        ));
    perform queen.flows_wake_v1(
        array_agg(
            row(w.queue, p_now + interval '50 ms', w.id, w.key, w.message_id)::queen.flow_agenda))
    from unnest(p_wakeups) as w
    where (
              select least(f.check_at, f.cools_until) <= p_now
              from queen.flow_jobs f
              where f.message_id = w.message_id
          );
end
$$;
