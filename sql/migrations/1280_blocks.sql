-- commits with the functions
-- schema.sql describes what is new.
create table queen.blocks (
    tenant uuid not null,
    sub text collate "C" not null,
    id uuid not null default gen_random_uuid(),
    ends_at timestamptz,
    reason text,
    created_at timestamptz not null default now(),
    created_by text,
    confirmed_by jsonb[] not null default '{}',
    primary key (tenant, sub)
);
