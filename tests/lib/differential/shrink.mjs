// Makes a program shorter while it keeps failing.

/** @typedef {import('./client.mjs').Step} Step */

const MOST_TRIES = 400;
/** Without these, a step would make no sense, or would depend on the real time. */
const KEPT = ['do', 'queue', 'id', 'items', 'acks', 'message', 'options', 'retryDelay'];

/** Each variant of a value that lacks one field or element. @param {any} value @returns {Iterable<any>} */
function* simpler(value) {
    if (typeof value !== 'object' || value === null) return;
    const isList = Array.isArray(value);
    const entries = Object.entries(value);
    const build = (list) => (isList ? list.map(([, element]) => element) : Object.fromEntries(list));
    for (const [key] of entries) {
        if (isList ? entries.length > 1 : !KEPT.includes(key)) yield build(entries.filter(([other]) => other !== key));
    }
    for (const [key, element] of entries) {
        for (const variant of simpler(element)) yield build(entries.map(([other, kept]) => [other, other === key ? variant : kept]));
    }
}

/**
 * @param {Step[]} program
 * @param {(candidate: Step[]) => Promise<Step[] | undefined>} failingPart the steps up to the failure, if there is one
 * @returns {Promise<Step[]>}
 */
export async function shrink(program, failingPart) {
    let best = program;
    let tries = 0;
    const improves = async (candidate) => {
        const failing = ++tries <= MOST_TRIES && await failingPart(candidate);
        if (failing) best = failing;
        return Boolean(failing);
    };
    const dropSteps = async (count) => {
        for (let end = best.length - 1; end > 0; end -= count) await improves([...best.slice(0, Math.max(end - count, 0)), ...best.slice(end)]);
    };
    const simplifyStep = async (index) => {
        // After a success, the variants before this one have failed already.
        for (let position = 0, variant; (variant = [...simpler(best[index])][position]);) {
            if (!await improves(best.map((step, i) => (i === index ? variant : step)))) position++;
        }
    };

    for (let before; JSON.stringify(best) !== before;) {
        before = JSON.stringify(best);
        for (let count = best.length >> 1; count > 1; count >>= 1) await dropSteps(count);
        await dropSteps(1);
        for (let index = 0; index < best.length; index++) await simplifyStep(index);
    }
    return best;
}
