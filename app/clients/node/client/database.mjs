// Runs a statement in the application's transaction. Each library is recognised by its methods, so none is a dependency.

/** @import { Transaction } from '../types.mjs' */

/** The first method that an object has decides. @type {Record<string, (tx: any, sql: string, values: unknown[]) => Promise<unknown>>} */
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

/**
 * Resolves to the first value of the first row.
 * @param {Transaction} tx
 * @param {string} sql uses each parameter once, in order. JSON needs `::text::jsonb`, or postgres.js encodes it again.
 * @param {unknown[]} values
 * @returns {Promise<unknown>}
 */
export async function execute(tx, sql, values) {
    const method = Object.keys(SENDERS).find((name) => typeof Object(tx)[name] === 'function');
    if (!method)
        throw new TypeError(
            'the transaction must be of pg, postgres.js, Drizzle, Prisma, Kysely or Knex, or have query(text, values)',
        );
    const answer = Object(await SENDERS[method](tx, sql, values));
    const [row] = [(answer.rows ?? answer)[0]].flat(); // Sequelize answers with [rows, metadata].
    return typeof row === 'object' && row ? Object.values(row)[0] : row;
}

/** The pools of pg, postgres.js, Prisma, Kysely and Knex, and Drizzle on one. @type {(db: any) => boolean} */
const isPool = (db) =>
    Boolean(
        'idleCount' in db ||
        (db.unsafe && db.end) ||
        db.$connect ||
        ((db.selectFrom || db.queryBuilder) && !db.isTransaction) ||
        (db.$client && isPool(db.$client)),
    );

/** @type {(call: string, tx: Transaction) => void} */
export function warnOfPool(call, tx) {
    if (isPool(Object(tx)))
        console.warn(
            `Queen warns: ${call} got a pool, so the job is added outside your transaction`,
        );
}
