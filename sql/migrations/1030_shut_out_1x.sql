-- commits with the functions
-- Releases before 2.0.0 do not read oldest_revision_v1. Their migrate, which every start runs,
-- fails on a record with a low number that it does not know, and prints the record's name.
-- A schema that was loaded without migrate has no records.
do $$
begin
    if to_regclass('queen.schema_migrations') is not null then
        insert into queen.schema_migrations (number, name, checksum)
        values (2, '"Queen 2.0.0 or later is required: upgrade this host"', '')
        on conflict do nothing;
    end if;
end
$$;
