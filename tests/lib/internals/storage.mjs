// Statements that measure and reclaim disk space, and a search of all tables.
import { literal } from './sql.mjs';

/* Rewrites a sparse table whose copy fits into this many bytes, and gives its name. */
export const rewriteTableSql = (bytes) => `select name from queen.storage_rewrite_v1(${bytes})`;

export const REUSABLE_BYTES = 'select queen.storage_reusable_v1()';

/* Stores segments of this size, and deletes every second one. */
export const sparseSegmentsSql = (count, bytes) => `
    insert into queen.log_segments select gen_random_uuid(), n, n, now(), repeat('x', ${bytes})::bytea from generate_series(1, ${count}) as n;
    delete from queen.log_segments where base_offset % 2 = 1`;

export const VACUUM_SEGMENTS = 'vacuum queen.log_segments';

/* The tables that hold this text, also in a column of bytes. It does not see into compressed segments. */
export const tablesWithText = async (instance, text) => JSON.parse(await instance.psql(`
    select coalesce(json_agg(tablename), '[]') from pg_tables
    where schemaname = 'queen' and query_to_xml(format('select 1 as found from %I.%I t where strpos(t::text, %L) + strpos(t::text, %L) > 0', schemaname, tablename,
        ${literal(text)}, ${literal(Buffer.from(text).toString('hex'))}), false, true, '')::text like '%<found>%'`));
