-- A search for a key's jobs starts at the outbox's first id, past the entries of drained rows.
drop index queen.outbox_flow;
create index outbox_flow on queen.outbox ((flow ->> 'key') collate "C", id) where flow is not null;
