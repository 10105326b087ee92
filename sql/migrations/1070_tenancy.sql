-- commits with the functions
-- schema.sql describes this.
create table queen.tenancy (
    has_tenants boolean primary key default true check (has_tenants)
);

-- Applications may add jobs before the first upgraded host has started.
insert into queen.tenancy
select
where exists (select from queen.queues where octet_length(queues.name) > 512);
