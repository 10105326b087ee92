-- The tokens that repeats of a permit's last renewal have replaced. They count only while version equals renewed_to.
alter table queen.kv add column renewed_via bigint[];
