// Statements that measure and reclaim disk space.

/* Rewrites a sparse table whose copy fits into this many bytes, and gives its name. */
export const rewriteTableSql = (bytes) => `select name from queen.storage_rewrite_v1(${bytes})`;

export const REUSABLE_BYTES = 'select queen.storage_reusable_v1()';

/* Stores segments of this size, and deletes every second one. */
export const sparseSegmentsSql = (count, bytes) => `
    insert into queen.log_segments select gen_random_uuid(), n, n, now(), repeat('x', ${bytes})::bytea from generate_series(1, ${count}) as n;
    delete from queen.log_segments where base_offset % 2 = 1`;

export const VACUUM_SEGMENTS = 'vacuum queen.log_segments';
