-- grant_covers_v1: whether a name is among those that a caller's grants allow.
--
-- Parameters: p_granted  an array of "=NAME" and "^PREFIX"; NULL = all names
create or replace function queen.grant_covers_v1(p_granted jsonb, p_name text)
returns boolean
language plpgsql immutable
as $$
begin
    if p_granted is null or p_granted ? ('=' || p_name) then
        return true;
    end if;
    return exists (
        select
        from jsonb_array_elements_text(p_granted) as entry (pattern)
        where starts_with('^' || p_name, entry.pattern)
    );
end
$$;
