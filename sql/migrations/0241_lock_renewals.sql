-- The tokens before and after a permit's last renewal. They count only while version equals renewed_to.
alter table queen.kv add column renewed_from bigint, add column renewed_to bigint;
