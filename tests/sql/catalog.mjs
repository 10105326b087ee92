// Reads the catalog of a database that this build has just migrated.
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { checkout, run } from '../lib/instance.mjs';
import { queenctl } from '../lib/queenctl.mjs';

/** @typedef {{ rows: (sql: string) => Promise<any[]>, close: () => Promise<void> }} Catalog */

/** Uses the empty database QUEEN_TEST_DATABASE_URL, or else a private cluster. @returns {Promise<Catalog>} */
export async function openCatalog() {
    const runDir = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), 'queen-catalog-')));
    const cluster = (/** @type {string} */ command) => run(`${checkout}/deploy/private-postgres.sh`, [command, runDir]);
    const given = process.env.QUEEN_TEST_DATABASE_URL;
    const close = async () => {
        if (!given) await cluster('stop');
        fs.rmSync(runDir, { recursive: true, force: true });
    };
    try {
        const url = given || (await cluster('start')).trim();
        const { code, output } = await queenctl(url, ['migrate']);
        if (code !== 0) throw new Error(output);
        const rows = async (/** @type {string} */ sql) =>
            JSON.parse(await run('psql', ['-qAtX', '-d', url, '-c', 'set search_path = queen', '-c', `select coalesce(json_agg(t), '[]') from (${sql}) as t`]));
        return { rows, close };
    } catch (error) {
        await close();
        throw error;
    }
}
