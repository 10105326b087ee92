// The README's section "Speed": where the performance page shows Queen to be faster, and where slower.
import { tableOf } from './sections.mjs';

/** @typedef {{table: string, load: string, peer: string, ratio: string}} Contest ratio is Queen's rate divided by the peer's, as shown */

/** A load belongs to the first that matches. */
const ACTIVITIES = { 'running jobs on a slow disk': /slow disk/, 'sequential adds': /1 caller/, 'concurrent adds': /callers/, 'empty jobs': /empty/, 'short jobs': /./ };

const list = (/** @type {string[]} */ items) => new Intl.ListFormat('en-GB').format(new Set(items));
const isLost = (/** @type {Contest} */ { ratio }) => Number(ratio) < 1;
const peersOf = (/** @type {Contest[]} */ contests) => list(contests.map(({ peer }) => peer));
const activityOf = (/** @type {Contest} */ { load }) => Object.keys(ACTIVITIES).find((name) => ACTIVITIES[name].test(load));

/** @param {string[][]} table @returns {Contest[]} */
const contestsOf = ([header, ...rows]) => rows.flatMap((row) => row.flatMap((cell, i) => (
  [...cell.matchAll(/\(([\d.]+)×\)/g)].map(([, ratio]) => ({ table: header[0], load: row[0], peer: header[i].split(' ')[0], ratio })))));

/** @param {Contest[]} contests @returns {{faster: string[], slower: string[]}} */
function amongLibraries(contests) {
  const won = [], slower = [];
  for (const activity of new Set(contests.map(activityOf))) {
    const all = contests.filter((contest) => activityOf(contest) === activity), lost = all.filter(isLost);
    const ahead = new Set(all.map(({ table }) => table));
    for (const { table, peer } of lost) if (peer !== 'BullMQ') ahead.delete(table); // BullMQ is not on PostgreSQL
    if (ahead.size > 0) won.push(ahead.size > 1 ? activity : `${activity} in ${[...ahead]}`);
    if (lost.length > 0) slower.push(`than ${peersOf(lost)} at ${activity}`);
  }
  return { faster: won.length > 0 ? [`than the other job libraries on PostgreSQL at ${list(won)}`] : [], slower };
}

/** @param {Contest[]} contests @returns {{faster: string[], slower: string[]}} */
function amongBrokers(contests) {
  const faster = [], slower = [];
  for (const [kind, batched] of [['batches of messages', true], ['single messages', false]]) {
    const all = contests.filter(({ load }) => load.includes(' 100') === batched), lost = all.filter(isLost).sort((a, b) => a.ratio - b.ratio);
    const won = all.filter(({ peer }) => !lost.some((contest) => contest.peer === peer));
    if (won.length > 0) faster.push(`than ${peersOf(won)} with ${kind}`);
    if (lost.length > 0) slower.push(`than ${peersOf(lost)} with ${kind} (at worst ${lost[0].ratio} times their rate)`);
  }
  return { faster, slower };
}

/** @param {string} page @returns {string | undefined} nothing unless the page has a comparison */
export function headline(page) {
  const sides = [amongLibraries([0, 1].flatMap((i) => contestsOf(tableOf(page, '## Job libraries', i)))), amongBrokers(contestsOf(tableOf(page, '## Message brokers')))];
  const [faster, slower] = ['faster', 'slower'].map((side) => sides.flatMap((found) => found[side]).join(', ').replace(/(.*), than/, '$1, and than'));
  if (!faster && !slower) return undefined;
  return `## Speed\n\nIn [the benchmark](docs/performance.md), Queen is faster ${faster || 'nowhere'}.\nIt is slower ${slower || 'nowhere'}.`;
}
