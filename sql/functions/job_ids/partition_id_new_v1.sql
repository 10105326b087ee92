-- partition_id_new_v1: an id for a new partition of this name.
--
-- Algorithm:  but for a job partition's, the id also has a form as a number, by the rule of
--             app/log/partition_number.h. That leaves 62 random bits, which repeat among billions
--             of partitions. So it draws again if a partition has the id, will resume it, or has
--             left rows under it. If two open transactions draw one id, the catalog refuses one.
-- Tables:     log_catalog, retired_partitions, log_deleted_partitions, dropped_partitions (read)
-- Locks:      none
create or replace function queen.partition_id_new_v1(p_name text)
returns uuid
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_most_draws constant int := 10;
    v_bytes bytea;
    v_id uuid;
begin
    if p_name = queen.job_partition_name_v1() then
        return queen.job_id_v1(overlay(gen_random_uuid()::text placing '8' from 15)::uuid, -1);
    end if;
    for draw in 1 .. c_most_draws loop
        v_bytes := uuid_send(gen_random_uuid());
        v_bytes := set_byte(v_bytes, 8, 128 + get_byte(v_bytes, 8) % 4);
        v_id := encode(substr(v_bytes, 1, 9) || substr(v_bytes, 1, 7), 'hex')::uuid;
        -- One statement, so that it sees a partition that moves between these tables.
        if not exists (
            select from queen.log_catalog where log_catalog.id = v_id
            union all
            select from queen.retired_partitions retired where retired.id = v_id
            union all
            select from queen.log_deleted_partitions deleted where deleted.partition_id = v_id
            union all
            select from queen.dropped_partitions dropped where dropped.id = v_id
        ) then
            return v_id;
        end if;
    end loop;
    raise exception 'found no unused partition id in % draws', c_most_draws;
end
$$;
