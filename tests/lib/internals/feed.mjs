// What the feed stores.
import { literal } from './sql.mjs';

const TABLES = ['feeds', 'feed_states', 'feed_entries', 'feed_backlog', 'feed_cuts'];

/** The rows of a tenant in all tables of the feed. */
export const feedRows = async (instance, tenant) => Number(await instance.psql(
    `select ${TABLES.map((table) => `(select count(*) from queen.${table} where tenant = ${literal(tenant)})`).join(' + ')}`));

/** The numbered segments of a tenant. */
export const feedSegments = async (instance, tenant) => Number(await instance.psql(
    `select count(*) from queen.feed_entries where tenant = ${literal(tenant)}`));
