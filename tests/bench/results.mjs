// The lines of a benchmark run, as the figures and tables of a page.
import os from 'node:os';
import { median, showRatio } from './report.mjs';

export const show = (cell) => (cell === undefined ? 'not measured' : cell.toLocaleString('en-US', { maximumFractionDigits: 4 }));
export const markdown = (header, rows) => [header, header.map(() => '---'), ...rows].map((row) => `| ${row.map(show).join(' | ')} |`).join('\n');
export const ratio = (a, b) => (a && b ? showRatio(a / b) : undefined);

export class Results {
  constructor(lines) {
    this.lines = lines;
  }

  rows(heading) {
    return this.lines.filter((line) => line.heading === heading).map((line) => line.cells);
  }

  /** The first columns. The others appear only in the output of the run. */
  table(heading, columns = 3) {
    const first = this.lines.find((line) => line.heading === heading);
    return first ? markdown(first.header.slice(0, columns), this.rows(heading).map((row) => row.slice(0, columns))) : 'Not measured in this run.';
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

/** @returns {string} */
export function whenAndWhere() {
  const cpus = os.cpus(), memory = Math.round(os.totalmem() / 2 ** 30);
  return `Measured on ${new Date().toISOString().slice(0, 10)}, on ${cpus.length} cores (${cpus[0].model.trim()}) with ${memory} GiB of memory.`;
}
