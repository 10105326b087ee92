-- Messages of queen.push() that no keeper has moved into the log yet.
create table queen.outbox (
    id bigserial primary key,   -- order of delivery
    message_id uuid not null,
    queue text not null,        -- stored name
    partition text not null,
    transaction_id text not null,
    payload text not null
) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000,
        autovacuum_vacuum_cost_delay = 0, vacuum_truncate = off);

-- Rows are numbered again at commit, so that overlapping transactions are ordered by their commits and not by
-- their calls. A look-up by ctid takes no predicate lock, so serializable callers do not conflict here.
create function queen.outbox_renumber()
returns trigger
language plpgsql
security definer
set search_path = pg_catalog, pg_temp
set enable_seqscan = off
as $$
begin
    update queen.outbox set id = default where ctid = new.ctid;
    return null;
end
$$;
revoke execute on function queen.outbox_renumber from public;

create constraint trigger outbox_renumber after insert on queen.outbox
    deferrable initially deferred for each row execute function queen.outbox_renumber();
