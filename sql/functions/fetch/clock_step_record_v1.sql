-- clock_step_record_v1: records that a write is stamped p_fell_to although the clock has shown
-- p_reached.
--
-- Algorithm:  the row commits with the write. Later writes find that it covers them, so a step
--             leaves only a few rows.
-- Tables:     clock_steps (insert)
-- Locks:      none
create or replace function queen.clock_step_record_v1(p_reached timestamptz, p_fell_to timestamptz)
returns void
language plpgsql
as $$
begin
    insert into queen.clock_steps (reached, fell_to)
    select p_reached, p_fell_to
    where not exists (
              select
              from queen.clock_steps s
              where s.reached >= p_reached and s.fell_to <= p_fell_to
          );
end
$$;
