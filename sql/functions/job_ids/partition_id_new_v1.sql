-- partition_id_new_v1: an id for a new partition of this name.
--
-- Algorithm:  but for a job partition's, the id also has a form as a number, by the rule of
--             app/log/partition_number.h.
create or replace function queen.partition_id_new_v1(p_name text)
returns uuid
language plpgsql
as $$
declare
    v_bytes bytea;
begin
    if p_name = queen.job_partition_name_v1() then
        return queen.job_id_v1(overlay(gen_random_uuid()::text placing '8' from 15)::uuid, -1);
    end if;
    v_bytes := uuid_send(gen_random_uuid());
    v_bytes := set_byte(v_bytes, 8, 128 + get_byte(v_bytes, 8) % 4);
    return encode(substr(v_bytes, 1, 9) || substr(v_bytes, 1, 7), 'hex')::uuid;
end
$$;
