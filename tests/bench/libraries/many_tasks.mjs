// The worker of worker_start.mjs. It answers when its first job runs, and works until it is killed.
import { Jobs } from '../../../app/clients/node/index.mjs';
import { serve } from './serve.mjs';

/** @param {{url: string, names: string[]}} settings @returns {Promise<true>} */
function firstJob({ url, names }) {
  const jobs = new Jobs({ url });
  return new Promise((resolve) => {
    jobs.work(names.map((name) => jobs.define(name, { retryLimit: 5 }).handle(() => resolve(true))));
  });
}

serve(firstJob);
