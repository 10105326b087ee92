// What a client remembers. Anything in it can be learned again from the broker.
import { createHash } from 'node:crypto';

const MAX_ENTRIES = 10_000;

/** The claims of a JWT that change when it is renewed. */
const RENEWED_CLAIMS = ['iat', 'nbf', 'exp', 'jti'];

/**
 * A map of bounded size. When it is full, it drops the entry that was set longest ago.
 * @template [Value=any]
 */
export class Memory {
    #entries;
    #prefix;

    /**
     * @param {Map<string, any>} [entries]
     * @param {string} [prefix]
     */
    constructor(entries = new Map(), prefix = '') {
        this.#entries = entries;
        this.#prefix = prefix;
    }

    /**
     * A section has keys of its own, but shares the bound.
     * @param {string} name
     * @returns {Memory}
     */
    section(name) {
        return new Memory(this.#entries, `${this.#prefix}${name}\n`);
    }

    /**
     * The section of a token. It stays the same when a JWT is renewed.
     * @param {string} token
     */
    sectionOfToken(token) {
        const identity = lastingClaimsOf(token) ?? token;
        return this.section(createHash('sha256').update(identity).digest('base64'));
    }

    /**
     * @param {string} key
     * @returns {Value | undefined}
     */
    get(key) {
        return this.#entries.get(this.#prefix + key);
    }

    /**
     * @param {string} key
     * @param {Value} value
     */
    set(key, value) {
        this.delete(key);
        this.#entries.set(this.#prefix + key, value);
        if (this.#entries.size > MAX_ENTRIES) {
            const [oldest] = this.#entries.keys();
            this.#entries.delete(oldest);
        }
    }

    /** @param {string} key */
    delete(key) {
        this.#entries.delete(this.#prefix + key);
    }
}

/**
 * @param {string} token
 * @returns {string | undefined} Undefined unless it is a JWT.
 */
function lastingClaimsOf(token) {
    const parts = token.split('.');
    if (parts.length !== 3) return undefined;
    try {
        const claims = JSON.parse(Buffer.from(parts[1], 'base64url').toString());
        for (const name of RENEWED_CLAIMS) delete claims[name];
        return JSON.stringify(claims);
    } catch {
        return undefined;
    }
}
