// The rule that no open row of a job or retry is due before its cursor's floor. A claim would never find such a row.

/* From now on, every commit that has written a due time or a floor records the rows of that partition that break the rule. */
export const watchFloors = (instance) => instance.psql(`
    create table public.floor_violations (what text);
    create function public.check_floor() returns trigger language plpgsql as $$
    begin
        insert into public.floor_violations
        select format('%s %s, offset %s: due at %s, floor %L, after %s', q.name, g.consumer_group, j.offset, j.due_at, c.jobs_floor, left(current_query(), 300))
        from queen.log_partition_v1(new.partition_id) as p
        join queen.queues q on q.id = p.queue_id
        join queen.log_groups g on g.queue_id = q.id
        join queen.log_jobs j on j.group_id = g.id and j.partition_id = p.id
        left join lateral queen.log_cursor_v1(p.id, g.consumer_group) as c on true
        where j.due_at < coalesce(c.jobs_floor, 'infinity');
        return null;
    end $$;
    create constraint trigger check_floor after insert or update of due_at on queen.log_jobs initially deferred
        for each row execute function public.check_floor();
    create constraint trigger check_floor after update on queen.log_consumers initially deferred
        for each row when (old.jobs_floor is distinct from new.jobs_floor) execute function public.check_floor()`);

/* The first few, one in a line. */
export const floorViolations = (instance) => instance.psql('select what from public.floor_violations limit 5');
