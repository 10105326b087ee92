// The lines of a benchmark run, as the figures and tables of a page.
import os from 'node:os';
import { describeConditions } from './conditions.mjs';
import { median, round } from './report.mjs';
import { NO_TABLE } from './sections.mjs';

/** Runs differ by several percent, so a third digit would be noise. */
const DIGITS = 2;

/** Text stays as it is. @template Cell @param {Cell} cell */
export const rounded = (cell) => (typeof cell === 'number' ? round(cell, DIGITS) : cell);

export const show = (cell) => (cell === undefined ? 'not measured' : rounded(cell).toLocaleString('en-US', { maximumFractionDigits: 4 }));
const markdown = (header, rows) => [header, header.map(() => '---'), ...rows].map((row) => `| ${row.map(show).join(' | ')} |`).join('\n');
export const ratio = (a, b) => (a && b ? (a / b).toLocaleString('en-US', { minimumSignificantDigits: DIGITS, maximumSignificantDigits: DIGITS }) : undefined);

export class Results {
  constructor(lines) {
    this.lines = lines;
  }

  rows(heading) {
    return this.lines.filter((line) => line.heading === heading).map((line) => line.cells);
  }

  /** @param {number} delayMs added to each fsync */
  onDisk(delayMs) {
    return new Results(this.lines.filter(({ machine }) => machine.delayMs === delayMs));
  }

  /** A table, and the conditions of the heading's runs. By default it shows their lines as they are.
   * @param {string} heading @param {string[]} [header] @param {unknown[][]} [rows] */
  table(heading, header, rows = this.rows(heading)) {
    const lines = this.lines.filter((line) => line.heading === heading);
    if (lines.length === 0) return NO_TABLE;
    return `${markdown(header ?? lines[0].header, rows)}\n\n${caption(lines.map(({ machine }) => machine))}`;
  }

  /** The median of each remaining column, over the rows that start with `key`. */
  medians(heading, ...key) {
    const runs = this.rows(heading).filter((row) => key.every((cell, i) => row[i] === cell));
    return (runs[0] ?? []).map((_, column) => median(runs.map((row) => row[column]))).slice(key.length);
  }

  /** One row for each value of the first column. */
  distinct(heading) {
    return [...new Map(this.rows(heading).map((row) => [row[0], row])).values()];
  }

  load(broker, name) {
    const [rate, cores, mib, walBytes] = this.medians('Loads', broker, name);
    return { rate, cores, mib, walBytes };
  }
}

/** It names the settings that depart from the page's method. @param {import('./conditions.mjs').Conditions[]} runs */
function caption(runs) {
  const cpus = os.cpus(), model = cpus[0].model.replace(/\(\w+\)|Intel|Processor|CPU|@.*/g, '').trim().replace(/ +/g, ' ');
  const settings = ['QUEEN_BENCH_RUNS', 'QUEEN_BENCH_SECONDS'].filter((name) => process.env[name]).map((name) => `\`${name}=${process.env[name]}\``);
  return `*${[new Date().toISOString().slice(0, 10), `${cpus.length} ${model} cores`, describeConditions(runs), ...settings].join(', ')}.*`;
}
