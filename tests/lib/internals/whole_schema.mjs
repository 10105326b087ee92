// Searches of every table that the catalog lists, so that they cover a table that is added later.
import { literal } from './sql.mjs';

/**
 * How many rows of each table contain one of the texts, as text or as bytes. Tables without one are left out.
 * @param {{psql(sql: string): Promise<string>}} instance
 * @param {string[]} texts
 * @returns {Promise<Record<string, number>>}
 */
export async function rowsHolding(instance, texts) {
    const patterns = texts.flatMap((text) => [text, Buffer.from(text).toString('hex')]).map((text) => literal(`%${text}%`));
    const tables = await instance.psql("select relname from pg_class where relnamespace = 'queen'::regnamespace and relkind = 'r'");
    const counts = tables.split('\n').map((table) =>
        `select ${literal(table)} as name, count(*) from queen.${table} as stored where stored::text like any (array[${patterns}])`);
    return JSON.parse(await instance.psql(
        `select coalesce(json_object_agg(name, count order by name), '{}') from (${counts.join(' union all ')}) as found where count > 0`));
}

/* Tables that keep only the random id of an erased partition, and those that keep its rows' results for a retry. */
export const KEEP_ERASED_IDS = ['dropped_partitions', 'request_outcomes', 'log_failures', 'retry_tallies', 'flow_lists', 'flow_arrivals', 'flow_jobs'];

/* A statement for hold() that stops an erase after it has dropped the partition. */
export const STOP_ERASE_AFTER_DROP = 'lock table queen.message_traces in share mode';
