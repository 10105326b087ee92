// JavaScript ignores extra arguments. A call that ignored `{ tx }` would survive a rollback.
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
