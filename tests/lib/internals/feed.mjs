// What the feed stores.
import { BODY_BEGIN, patchFunction } from './patches.mjs';
import { literal } from './sql.mjs';

const TABLES = ['feeds', 'feed_states', 'feed_entries', 'feed_backlog', 'feed_cuts', 'feed_losses', 'feed_gaps'];

/** The rows of a tenant in all tables of the feed. */
export const feedRows = async (instance, tenant) => Number(await instance.psql(
    `select ${TABLES.map((table) => `(select count(*) from queen.${table} where tenant = ${literal(tenant)})`).join(' + ')}`));

/** The numbered segments of a tenant. */
export const feedSegments = async (instance, tenant) => Number(await instance.psql(
    `select count(*) from queen.feed_entries where tenant = ${literal(tenant)}`));

/** For hold(): keeps every step from the tenant's feed. */
export const feedTurnSql = (tenant) => `select queen.feed_turn_v1(${literal(tenant)}, true)`;

/** For hold(): begins a feed, numbers only its oldest segment, and keeps every later step from it. */
export const feedBehindSql = (tenant) => `
    select pg_advisory_lock(hashtextextended('queen.feed ' || ${literal(tenant)}, 42));
    do $$ begin while not exists (select from queen.feed_entries where tenant = ${literal(tenant)}) loop
        perform queen.feed_step_v1(${literal(tenant)}, 1);
    end loop; end $$;
    commit; begin`;

/** Leaves every feed's turn to its readers. */
export async function stopFeedSteps(server) {
    for (const name of ['feeds_step_v1', 'feed_purge_v1']) await patchFunction(server, name, BODY_BEGIN, (begin) => `${begin} return 0;`);
}

/** Deletes the entries of all deleted messages now, as the keeper would. */
export async function purgeFeeds(instance) {
    while (await instance.psql('select queen.feed_purge_v1(2000)') !== '0');
}
