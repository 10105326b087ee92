-- partition_id_new_v1: an id for a new partition of this name.
create or replace function queen.partition_id_new_v1(p_name text)
returns uuid
language sql
as $$
    select case
        when p_name = queen.job_partition_name_v1()
            then queen.job_id_v1(overlay(gen_random_uuid()::text placing '8' from 15)::uuid, -1)
        else gen_random_uuid()
    end;
$$;
