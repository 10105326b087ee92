-- paced_batch_v1: the most messages that autopilot delivers, at the pace of an ended lease.
--
-- Parameters: p_cursors  those of that lease
-- Returns:    what fits in two thirds of the lease's length, from 100 to 1000. So a consumer of
--             unknown pace starts with 100, and a quick one gets 1000 with its second batch.
create or replace function queen.paced_batch_v1(variadic p_cursors queen.log_consumers[])
returns int
language plpgsql immutable
as $$
declare
    c_least constant int := 100;
    c_most constant int := 1000;
    c_instant constant float8 := 1e-6; -- seconds; autoAck ends a batch as it begins
    v_cursor queen.log_consumers;
    v_fitting float8 := 0;
begin
    foreach v_cursor in array coalesce(p_cursors, '{}') loop
        continue when (v_cursor.sizing).leased_at is null;
        v_fitting := v_fitting
            + 2::float8 / 3 * (v_cursor.sizing).seconds
            * (v_cursor.committed + 1 - (v_cursor.sizing).head)
            / greatest(
                date_part(
                    'epoch',
                    coalesce(v_cursor.lease_expires_at, v_cursor.released_at)
                        - (v_cursor.sizing).leased_at),
                c_instant);
    end loop;
    return floor(least(greatest(v_fitting, c_least), c_most));
end
$$;
