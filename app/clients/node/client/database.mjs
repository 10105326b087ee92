// Runs a statement in the application's transaction.
// Each library is recognised by its methods, so none is a dependency.

/** @import { Transaction } from '../types.mjs' */

/**
 * How each library sends a statement. The first of these methods that an object has decides.
 * @type {Record<string, (tx: any, sql: string, values: unknown[]) => Promise<unknown>>}
 */
const SENDERS = {
    query: (pg, sql, values) => pg.query(sql, values),
    $queryRawUnsafe: (prisma, sql, values) => prisma.$queryRawUnsafe(sql, ...values),
    unsafe: (postgres, sql, values) => postgres.unsafe(sql, values),
    executeQuery: (kysely, sql, parameters) =>
        kysely.executeQuery({
            sql,
            parameters,
            query: { kind: 'RawNode', sqlFragments: [sql], parameters: [] },
            queryId: { queryId: 'queen' },
        }),
    raw: (knex, sql, values) => knex.raw(sql.replace(/\$\d+/g, '?'), values),
    execute: (drizzle, sql, params) =>
        drizzle.execute({ getSQL: () => ({ toQuery: () => ({ sql, params }) }) }),
};

/** @param {unknown} tx */
function methodOf(tx) {
    return Object.keys(SENDERS).find((name) => typeof Object(tx)[name] === 'function');
}

/** @param {unknown} value */
export function isTransaction(value) {
    return methodOf(value) !== undefined;
}

/**
 * Resolves to the first value of the first row.
 * @param {Transaction} tx
 * @param {string} sql Must use each parameter once, in order. A JSON parameter needs
 *     `::text::jsonb`, or postgres.js encodes it again.
 * @param {unknown[]} values
 * @returns {Promise<unknown>}
 */
export async function execute(tx, sql, values) {
    const method = methodOf(tx);
    if (!method) {
        throw new TypeError(
            'the transaction must be of pg, postgres.js, Drizzle, Prisma, Kysely or Knex, ' +
                'or have query(text, values)',
        );
    }
    const answer = await SENDERS[method](tx, sql, values);
    return firstValueOf(Object(answer));
}

/**
 * @param {any} answer The rows, an object with `rows`, or Sequelize's `[rows, metadata]`.
 * @returns {unknown}
 */
function firstValueOf(answer) {
    const first = (answer.rows ?? answer)[0];
    const row = Array.isArray(first) ? first[0] : first;
    const hasColumns = typeof row === 'object' && row !== null;
    return hasColumns ? Object.values(row)[0] : row;
}

/**
 * @param {any} db
 * @returns {boolean}
 */
function isPool(db) {
    const isPg = 'idleCount' in db;
    const isPostgresJs = db.unsafe && db.end;
    const isPrisma = db.$connect;
    const isKyselyOrKnex = (db.selectFrom || db.queryBuilder) && !db.isTransaction;
    const isDrizzle = db.$client && isPool(db.$client);
    return Boolean(isPg || isPostgresJs || isPrisma || isKyselyOrKnex || isDrizzle);
}

/**
 * @param {string} call The call or option that got `tx`.
 * @param {Transaction} tx
 */
export function warnOfPool(call, tx) {
    if (!isPool(Object(tx))) return;
    console.warn(`Queen warns: ${call} got a pool, so the job is added outside your transaction`);
}
