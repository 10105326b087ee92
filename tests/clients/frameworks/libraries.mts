// Each database library as an application uses it. That this compiles shows that their transactions fit the type.
import { PrismaPg } from '@prisma/adapter-pg';
import { drizzle as drizzleOnPg } from 'drizzle-orm/node-postgres';
import { drizzle as drizzleOnPostgres } from 'drizzle-orm/postgres-js';
import knex from 'knex';
import { CamelCasePlugin, Kysely, PostgresDialect } from 'kysely';
import pg from 'pg';
import postgres from 'postgres';
import type { Transaction } from 'queen-jobs';
import { PrismaClient } from './prisma/index.js';

type Library = { outside: Transaction, transaction(body: (tx: Transaction) => Promise<unknown>): Promise<unknown> };

export function connect(connection: { host: string, user: string, database: string }) {
    const pool = new pg.Pool(connection), sql = postgres(connection), sqlOfDrizzle = postgres(connection);
    const onPg = drizzleOnPg({ client: pool }), onPostgres = drizzleOnPostgres({ client: sqlOfDrizzle });
    const prisma = new PrismaClient({ adapter: new PrismaPg(connection) });
    const kysely = new Kysely({ dialect: new PostgresDialect({ pool }), plugins: [new CamelCasePlugin()] });
    const builder = knex({ client: 'pg', connection });
    const libraries: Record<string, Library> = {
        'pg': {
            outside: pool,
            async transaction(body) {
                const tx = await pool.connect();
                try {
                    await tx.query('begin');
                    const result = await body(tx);
                    await tx.query('commit');
                    return result;
                } catch (error) {
                    await tx.query('rollback');
                    throw error;
                } finally {
                    tx.release();
                }
            },
        },
        'postgres.js': { outside: sql, transaction: (body) => sql.begin((tx) => body(tx)) },
        'Drizzle on pg': { outside: onPg, transaction: (body) => onPg.transaction((tx) => body(tx)) },
        'Drizzle on postgres.js': { outside: onPostgres, transaction: (body) => onPostgres.transaction((tx) => body(tx)) },
        'Prisma': { outside: prisma, transaction: (body) => prisma.$transaction((tx) => body(tx), { maxWait: 600_000, timeout: 600_000 }) },
        'Kysely': { outside: kysely, transaction: (body) => kysely.transaction().execute((tx) => body(tx)) },
        'Knex': { outside: builder, transaction: (body) => builder.transaction((tx) => body(tx)) },
    };
    return { libraries, close: () => Promise.all([pool.end(), sql.end(), sqlOfDrizzle.end(), prisma.$disconnect(), builder.destroy()]) };
}
