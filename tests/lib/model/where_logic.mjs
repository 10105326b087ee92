// The conditions of where.mjs, combined by and, or and not. A clause is { condition }, { not: clause } or { word, clauses }.
import { holds, listForm, someConditions, textForm } from './where.mjs';

const BINDING = { or: 0, and: 1, not: 2 };

/** It has at most `size` conditions. */
export function someClause(rng, size = 8) {
    if (rng.chance(0.25)) return { not: someClause(rng, size) };
    if (size < 2 || rng.chance(0.15)) return { condition: someConditions(rng)[0] };
    const count = size > 2 && rng.chance(0.3) ? 3 : 2;
    return { word: rng.pick(['and', 'or']), clauses: Array.from({ length: count }, () => someClause(rng, Math.floor(size / count))) };
}

export function clauseHolds({ condition, not, word, clauses }, message) {
    if (condition) return holds([condition], message);
    if (not) return !clauseHolds(not, message);
    return clauses[word === 'and' ? 'every' : 'some']((clause) => clauseHolds(clause, message));
}

/** The JSON text of an entry of the list form. */
export function clauseJson(rng, { condition, not, word, clauses }) {
    if (condition) return listForm(rng, [condition]).slice(1, -1);
    return not ? `{"not":${clauseJson(rng, not)}}` : `{"${word}":[${clauses.map((clause) => clauseJson(rng, clause))}]}`;
}

/** The text form, which mostly relies on precedence. `outer` is the word around the clause. */
export function clauseText(rng, { condition, not, word, clauses }, outer = 'or') {
    let text;
    if (condition) text = textForm(rng, [condition]);
    else if (not) text = `not ${clauseText(rng, not, 'not')}`;
    else text = clauses.map((clause) => clauseText(rng, clause, word)).join(` ${word} `);
    return (word && BINDING[word] < BINDING[outer]) || rng.chance(0.1) ? `(${text})` : text;
}
