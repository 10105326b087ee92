-- job_id_read_v1: the partitionId of a job that a client sends in place of a partition's name; NULL
-- = the text is none.
create or replace function queen.job_id_read_v1(p_text text)
returns uuid
language plpgsql immutable
as $$
begin
    if p_text ~* '^[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-[0-9a-f]{4}-(?!0{12})[0-9a-f]{12}$' then
        return p_text::uuid;
    end if;
    return null;
end
$$;
