-- ephemeral_delete_v1: the answer of ephemeral_delete_v2, for hosts of 0.2.0.
create or replace function queen.ephemeral_delete_v1(p_name text)
returns text
language plpgsql
as $$
begin
    return (queen.ephemeral_delete_v2(p_name)).answer;
end
$$;
