// Some options take effect only while the option enforce lists them.

/** The words in force: the queue's own, or else the host's. @param {Api.Option[]} described @param {unknown} own */
function enforced(described, own) {
    return /** @type {string[]} */ (own ?? described.find(({ name }) => name === 'enforce')?.default ?? []);
}

/** The options that have no effect on a queue. @param {Api.Option[]} described @param {Record<string, unknown>} stored */
export function dormantOptions(described, stored) {
    const words = enforced(described, stored.enforce);
    return described.filter(({ needsEnforce }) => needsEnforce && !words.includes(needsEnforce)).map(({ name }) => name);
}

/** Extends enforce so that the changed options take effect. A word that the user has just removed stays removed.
 * @param {Api.Option[]} described @param {Record<string, unknown>} stored @param {Record<string, unknown>} changes */
export function withEnforce(described, stored, changes) {
    const before = enforced(described, stored.enforce), chosen = 'enforce' in changes ? enforced(described, changes.enforce) : before;
    const missing = described.flatMap(({ name, needsEnforce: word }) => (
        word && changes[name] != null && !chosen.includes(word) && !before.includes(word) ? [word] : []));
    return missing.length > 0 ? { ...changes, enforce: [...new Set([...chosen, ...missing])] } : changes;
}
