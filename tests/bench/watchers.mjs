// The requests of an open dashboard and of Prometheus. The browser itself runs on another machine.
import { setTimeout as sleep } from 'node:timers/promises';

export const SCRAPE_SECONDS = 15;

// [target, seconds between requests]: nginx/dashboard/pages/overview.js at its fastest, and the scrape.
const WATCHERS = [
  ['/api/v1/resources/activity?minutes=0', 5],
  ['/api/v1/resources/queues?sort=pending&count=true&limit=8', 5],
  ['/api/v1/resources/attention?byCause=true&limit=1000', 5],
  ['/health', 5],
  ['/metrics/prometheus', SCRAPE_SECONDS],
];

/** Starts half an interval late, so that the first request falls inside the measured run. */
async function poll(url, seconds, signal) {
  const waited = (ms) => sleep(ms, true, { signal }).catch(() => false);
  for (let pause = seconds / 2; await waited(1000 * pause); pause = seconds) {
    const response = await fetch(url);
    const text = await response.text();
    if (!response.ok) throw new Error(`${url}: ${response.status} ${text}`);
  }
}

/** The same load, while the instance is being watched. */
export const watched = (instance, load) => async () => {
  const end = new AbortController();
  const polls = WATCHERS.map(([target, seconds]) => poll(instance.url + target, seconds, end.signal));
  const [result] = await Promise.all([load().finally(() => end.abort()), ...polls]);
  return result;
};
