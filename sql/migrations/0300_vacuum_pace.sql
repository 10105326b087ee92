-- A vacuum writes as much WAL as it cleans. With their cost limit of 4,000, the server's default delay hardly slows
-- these tables, and the private cluster can raise the delay when its disk is nearly full.
alter table queen.log_segments reset (autovacuum_vacuum_cost_delay, toast.autovacuum_vacuum_cost_delay);
alter table queen.log_txns reset (autovacuum_vacuum_cost_delay);
