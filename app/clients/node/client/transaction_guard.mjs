// JavaScript ignores extra arguments. A call that ignored `{ tx }` would survive a rollback.
// A read changes nothing, so it only warns.
import { isTransaction } from './database.mjs';

/**
 * Makes async methods reject when they get a transaction that they cannot join. Other extra
 * arguments pass, such as those of `Array.map`. Rest parameters would weaken the methods' types.
 * @param {Record<string, any>} owner An instance or a prototype.
 * @param {Record<string, number>} methods For each, how many leading arguments to leave to it:
 *     names, payloads, and options that it checks itself.
 */
export function refuseTransactions(owner, methods) {
    for (const [name, ownArguments] of Object.entries(methods)) {
        owner[name] = new Proxy(owner[name], {
            apply(method, self, values) {
                if (values.slice(ownArguments).some(holdsTransaction)) return refuse(name);
                return Reflect.apply(method, self, values);
            },
        });
    }
}

/**
 * Makes reads drop a transaction, with a warning.
 * @param {Record<string, any>} owner An instance or a prototype.
 * @param {Record<string, number>} methods For each, how many leading arguments are names.
 */
export function ignoreTransactions(owner, methods) {
    for (const [name, names] of Object.entries(methods)) {
        owner[name] = new Proxy(owner[name], {
            apply(method, self, values) {
                if (values.slice(names).some(holdsTransaction)) warnOfRead(name);
                const rest = values.slice(names).map(withoutTransaction);
                return Reflect.apply(method, self, [...values.slice(0, names), ...rest]);
            },
        });
    }
}

/** @param {string} name */
function warnOfRead(name) {
    console.warn(`Queen warns: ${name} ignores tx, so it sees only what has been committed`);
}

/**
 * @param {any} value
 * @returns {unknown} Undefined if it has nothing else, so that the parameter's default applies.
 */
function withoutTransaction(value) {
    if (isTransaction(value)) return undefined;
    if (!('tx' in Object(value))) return value;
    const others = Object.entries(value).filter(([option]) => option !== 'tx');
    return others.length > 0 ? Object.fromEntries(others) : undefined;
}

/** @param {unknown} value */
function holdsTransaction(value) {
    return Object(value).tx != null || isTransaction(value);
}

/** @param {string} name */
async function refuse(name) {
    throw new TypeError(
        `this call of ${name} cannot join a transaction; ` +
            "tx is an option only of a task's add, addOrFind and addMany",
    );
}
