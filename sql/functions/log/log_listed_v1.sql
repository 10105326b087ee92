-- log_listed_v1: the rows of one list in log_work, by position. A partition may occur more than
-- once.
--
-- Parameters: p_group_id       0 = the queue's list of partitions
--             p_after, p_upto  a range of positions
-- Tables:     log_work, log_sweeps (read)
-- Locks:      none
create or replace function queen.log_listed_v1(
    p_queue_id uuid,
    p_group_id bigint,
    p_after bigint default 0,
    p_upto bigint default 9223372036854775807
)
returns setof queen.log_work
language sql stable
as $$
    select w.*
    from queen.log_work w
    where w.queue_id = p_queue_id
      and w.group_id = p_group_id
      and w.position <= p_upto
      and w.position >= greatest(
          p_after + 1, (select s.floor from queen.log_sweeps s order by s.generation desc limit 1))
    order by w.position;
$$;
