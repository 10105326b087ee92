// One of the two brokers that are compared. Its clock and its timers move only when they are told to.
import pg from 'pg';
import { patchFunction } from '../internals/patches.mjs';
import { deleteTenantSql, FIRE_SQL, makeSteady, passSql, STEADY_SETTINGS } from '../internals/steady.mjs';
import { Queen } from '../queen.mjs';

const SETTINGS = { ...STEADY_SETTINGS, QUEEN_TENANCY_HEADER: 'true', QUEEN_ACK_REGISTRY_MB: '8' };
// New statistics would change plans at different moments, and with them the order of rows that have no order.
const SERVER_SETTINGS = ['fsync = off', 'autovacuum = off', 'jit = off'];
const DEADLOCK = '40P01';
const MOST_ATTEMPTS = 10;

/**
 * @typedef {{status: number, body: any, warnings: string}} Answer
 * @typedef {[name: string, pattern: RegExp, replacement: string]} Patch of an SQL function
 * @typedef {import('../instance.mjs').Instance} Instance
 * @typedef {typeof import('../instance.mjs').startInstance} StartInstance of a release, or of the current build
 */

export class Side {
    /** The `ends` of the admitted differences. @type {((exchange: import('./lockstep.mjs').Exchange) => boolean)[]} */
    endings = [];
    /** The `rewords` of the admitted differences. @type {Record<string, string>} */
    rewordings = {};

    /** @param {Instance} instance @param {Instance} database the instance that runs its PostgreSQL */
    constructor(instance, database = instance) {
        this.instance = instance;
        this.database = database;
        this.queen = new Queen(instance);
        // instance.psql() discards its plans after each statement, which would cost more than all requests.
        this.session = new pg.Client({ host: `${database.runDir}/postgres`, user: 'queen', database: 'queen', ssl: false });
        this.session.on('error', () => {}); // the statement fails with it
    }

    /** @param {StartInstance} startInstance @param {Record<string, string>} env */
    static async start(startInstance, env) {
        const side = new Side(await startInstance({ workers: 1, env: { ...SETTINGS, ...env } }));
        try {
            await side.session.connect();
            for (const setting of SERVER_SETTINGS) await side.session.query(`alter system set ${setting}`);
            await side.session.query('select pg_reload_conf()');
            await makeSteady(side.instance);
        } catch (error) {
            await side.stop();
            throw error;
        }
        return side;
    }

    /** Another host on this side's database, which is the cheap way to other settings. @param {StartInstance} startInstance @param {Record<string, string>} env */
    async startHost(startInstance, env) {
        const QUEEN_DATABASE_URL = `host=${this.database.runDir}/postgres user=queen dbname=queen`;
        const side = new Side(await startInstance({ workers: 1, env: { ...SETTINGS, ...env, QUEEN_DATABASE_URL } }), this.database);
        await side.session.connect();
        return side;
    }

    /** @param {Patch[]} patches @returns {Promise<() => Promise<void>>} undoes them */
    async patch(patches = []) {
        const undoers = [];
        for (const [name, pattern, replacement] of patches) undoers.unshift(await patchFunction(this.database, name, pattern, () => replacement));
        return async () => {
            for (const undo of undoers) await undo();
        };
    }

    /** @param {string} tenant @param {string} method @param {string} path @param {unknown} [body] @returns {Promise<Answer>} */
    async request(tenant, method, path, body) {
        const headers = { 'X-Queen-Tenant': tenant, 'Content-Type': 'application/json' };
        const answer = await this.queen.request(method, `/api/v1${path}`, { headers, body: JSON.stringify(body) });
        return { status: answer.status, body: answer.text === '' ? null : answer.json, warnings: answer.headers['queen-warning'] ?? '' };
    }

    /** These statements lock rows in no order, so they can deadlock with the keeper's. @param {string} sql */
    async #run(sql) {
        for (let attempt = 1; ; attempt++) {
            try {
                return await this.session.query(sql);
            } catch (error) {
                if (error.code !== DEADLOCK || attempt === MOST_ATTEMPTS) throw error;
            }
        }
    }

    async fireTimers() {
        await this.#run(FIRE_SQL);
    }

    /** @param {number} hours */
    async pass(hours) {
        await this.#run(passSql(hours));
    }

    /** @param {string} tenant */
    async forget(tenant) {
        await this.#run(deleteTenantSql(tenant));
    }

    async stop() {
        this.queen.close();
        await this.session.end();
        await this.instance.stop();
    }
}
