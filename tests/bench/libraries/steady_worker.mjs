// The worker of endurance.mjs. The first request starts it, and each answer has the figures since the one before.
import { createHistogram } from 'node:perf_hooks';
import { Jobs } from '../../../app/clients/node/index.mjs';
import { serve } from './serve.mjs';

const waitsMs = createHistogram();
let worker, peakBytes = 0;

setInterval(() => (peakBytes = Math.max(peakBytes, process.memoryUsage.rss())), 100);

/** @param {{url: string, name: string, slots: number}} settings */
function start({ url, name, slots }) {
  const jobs = new Jobs({ url });
  return jobs.work([jobs.define(name).handle(({ dueMs }) => waitsMs.record(Math.max(Date.now() - dueMs, 1)))], { concurrency: slots });
}

serve(async (settings) => {
  worker ??= start(settings);
  const figures = { count: waitsMs.count, p50: waitsMs.percentile(50), p99: waitsMs.percentile(99), peakBytes };
  waitsMs.reset();
  peakBytes = 0;
  return figures;
});
