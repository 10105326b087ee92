// Chooses the round that stands for a load.

/** @typedef {object} Cost of one part under one load
 * @property {string} request @property {number} clients @property {string} part
 * @property {number} instructions for each request
 * @property {string} profile of the chosen round */

/** @param {{instructions: number}[]} counts */
const sum = (counts) => counts.reduce((total, { instructions }) => total + instructions, 0);

/** Work that runs by the clock adds to some rounds, and to more of them on a busy machine. So each part's cheapest round counts.
 * @param {import('./broker.mjs').Step[]} steps @returns {Cost[]} */
export function typicalCosts(steps) {
  return [...Map.groupBy(steps, ({ request, clients }) => `${request} ${clients}`).values()].flatMap((rounds) => {
    const [{ request, clients, profiles: parts }] = rounds;
    return Object.keys(parts).map((part) => {
      const [{ instructions, text }] = rounds.map((round) => round.profiles[part]).sort((a, b) => a.instructions - b.instructions);
      return { request, clients, part, instructions: instructions / clients, profile: text };
    });
  });
}

/** The flusher has work only in some loads, so it counts with the worker. */
const COLUMNS = { nginx: ['nginx'], 'worker and flusher': ['worker', 'flusher'], PostgreSQL: ['PostgreSQL'] };

/** @param {Cost} cost */
const loadOf = ({ request, clients }) => (clients === 1 ? `${request}, alone` : `${request}, ${clients} at once`);

/** A part that was not counted has no ratio, but NaN.
 * @param {Cost[]} current @param {Cost[]} previous
 * @returns {{load: string, parts: {name: string, now: number, before: number, ratio: number}[]}[]} */
export function comparedCosts(current, previous) {
  return [...new Set(current.map(loadOf))].map((load) => ({
    load,
    parts: Object.entries(COLUMNS).map(([name, parts]) => {
      const [now, before] = [current, previous].map((costs) => sum(costs.filter((cost) => loadOf(cost) === load && parts.includes(cost.part))));
      return { name, now, before, ratio: now / before };
    }),
  }));
}
