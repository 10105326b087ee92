-- schema.sql describes what is new.
create table queen.lease_holders (
    tenant text not null,
    tag text collate "C" not null,
    name text,
    seen_at timestamptz not null,
    primary key (tenant, tag)
);
