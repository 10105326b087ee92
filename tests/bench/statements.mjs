// Each short statement that leases or acks, against what would serve its requests without it. The table is in sql/functions/pop/README.md.
// Both sides take turns in one session, each on its own queue. A time includes no round trip.
// It includes the wait for the disk only where the short statement saves a commit.
import { onPlainInstance } from './measure.mjs';
import { line, showRatio } from './report.mjs';

const ROUNDS = 1000;
const REQUESTS = [1, 16]; // in one statement

/** One element for each request. @type {(value: string) => string} */
const each = (value) => `array_fill(${value}, array[n])`;
/** The ids of `count` messages from the offset `first` on. @type {(first: string, count: string) => string} */
const hashes = (first, count) => `array(select decode(md5(o::text), 'hex') from generate_series(${first}, ${first} + ${count} - 1) as o)`;
/** @type {(array: string) => string} */
const joined = (array) => `(select string_agg(h, '') from unnest(${array}) as h)`;

// A step is a FROM clause that gives one row for each request that it has served.
const stored = 'queen.segments_by_id_v1(ids, sizes, packed), blobs, null';
const byOffset = 'ids, groups, leases, ends, sizes, zeros';
const push = `queen.log_allocate_v1(${stored})`;
const pushLease = `queen.log_push_lease_v1(${stored}, groups, sizes, zeros, leases) where take > 0`;
const [serve, batch, one] = ['serve', 'batch', 'one'].map((name) => `queen.log_pop_${name}_v1(claims, ids, groups, sizes, zeros, leases, manual, queues, 1000000)`);
const [search, oneJob] = [false, true].map((short) => `queen.log_pop_multi_v1(queues, anywhere, groups, sizes, ones, zeros, leases, manual, modes, blanks,
  p_most_bytes => 1000000, p_one_job => ${short}) where take > 0`);
const ack = `queen.log_ack_multi_v2(${byOffset})`;
const ackLease = `queen.log_ack_lease_v1(${byOffset}, leases, queues, zeros, 4000) where blob is not null`;
const ackWhole = 'queen.log_ack_multi_v1(ids, groups, ends, leases, sizes) where ok';
const ackCompleted = 'queen.log_ack_completed_v1(ids, groups, leases, packed, blanks)';
const ackByHash = "unnest(ids) as id where queen.log_ack_by_hash_v1(id, 'g', 'w', named, statuses) -> 'leaseReleased' = 'true'";
const pushJobs = `queen.log_allocate_v1(queen.segments_by_id_v1(ids[1:1], array[n], array[${joined('job_hashes')}]), blobs[1:1], null), unnest(claims)`;
const complete = 'queen.job_complete_v1(claims, ids, groups, leases, blanks, offsets, job_hashes)';
const ackJobs = "unnest(claims) as c, queen.job_ack_v1(ids[c], 'g', 'w', offsets[c:c], job_hashes[c:c], statuses, null, null) where outcome = 'completed'";

/**
 * @typedef {object} Pair
 * @property {[string[], string[]]} sides the timed steps: the short way, and the other
 * @property {string[]} [first] steps of the first round only
 * @property {string[]} [before]
 * @property {string[]} [after]
 * @property {number} [size] messages in a request
 * @property {boolean} [jobs]
 */

/** @type {Pair[]} */
const PAIRS = [
  { before: [push], sides: [[serve], [search]], after: [ack], size: 10 },
  { before: [push], sides: [[batch], [serve]], after: [ack], size: 10 },
  { before: [push], sides: [[one], [batch]], after: [ack] },
  { sides: [[pushLease], [push, one]], after: [ack] },
  { before: [pushJobs], sides: [[oneJob], [search]], after: [complete], jobs: true },
  { before: [push, one], sides: [[ackCompleted], [ackByHash]] },
  { before: [push, one], sides: [[ackWhole], [ackByHash]] },
  { before: [push, one], sides: [[ack], [ackCompleted]] },
  { first: [push, one], before: [push], sides: [[ackLease], [ack, one]] },
  { before: [pushJobs, oneJob], sides: [[complete], [ackJobs]], jobs: true },
];

/** @type {(steps?: string[]) => string} */
const run = (steps = []) => steps.map((step) => `select count(*) into served from ${step}; assert served = n, 'a step has not served every request'; commit;`).join('\n');
/** @type {(steps: string[]) => string} */
const nameOf = (steps) => steps.map((step) => (step === oneJob ? 'job_pop_one_v2' : /queen\.(\w+)/.exec(step)?.[1])).join(' + ');

/** A block that fills the table `times`. @param {Pair} pair @param {number} n @param {string} prefix of its queues */
const block = ({ sides, first, before, after, size = 1, jobs = false }, n, prefix) => `do $$
  declare
    n constant int := ${n};
    claims int[] := array(select generate_series(1, n));
    sizes int[] := ${each(String(size))}; ones int[] := ${each('1')}; zeros int[] := ${each('0')}; manual boolean[] := ${each('false')};
    groups text[] := ${each("text 'g'")}; leases text[] := ${each("text 'w'")}; modes text[] := ${each("text 'all'")};
    blanks text[] := ${each("text ''")}; anywhere text[] := ${each('null::text')}; blobs bytea[] := ${each("repeat('x', 150)::bytea")};
    statuses text[] := array_fill(text 'completed', '{${size}}');
    names text[] := ${jobs ? each('queen.job_partition_name_v1()') : 'claims'};
    queues text[]; ids uuid[]; ends bigint[]; offsets bigint[]; named bytea[]; packed bytea[]; job_hashes bytea[]; served int; began timestamptz;
  begin
    set synchronous_commit = ${sides[1].length > 1};
    truncate times;
    for turn in 0 .. ${ROUNDS - 1} loop
      ends := ${each(`(turn + 1) * ${size} - 1`)};
      offsets := array(select turn * n + c - 1 from unnest(claims) as c);
      named := ${hashes(`turn * ${size}`, String(size))};
      packed := ${each(joined('named'))};
      job_hashes := ${hashes('turn * n', 'n')};
      ${sides.map((steps, side) => `
        queues := ${each(`text '${prefix}-${side}'`)};
        if turn = 0 then
          perform queen.configure_v2(queues[1], jsonb_build_object('queue', queues[1], 'options', jsonb '{"profile": "jobs"}'), false) where ${jobs};
          perform queen.log_provision_v1(queues, names);
          perform from ${search};
        end if;
        ids := array(select p.id from unnest(names) as u (name), queen.queues q, queen.log_catalog p
                     where q.name = queues[1] and p.queue_id = q.id and p.name = u.name order by p.id);
        if turn = 0 then ${run(first)} end if;
        ${run(before)}
        commit;
        began := clock_timestamp();
        ${run(steps)}
        insert into times values (${side}, 1e6 * date_part('epoch', clock_timestamp() - began));
        ${run(after)}`).join('')}
    end loop;
  end $$`;

export const statements = () => onPlainInstance({}, async (/** @type {import('../lib/instance.mjs').Instance} */ host) => {
  await host.psql('create unlogged table times (side int, microseconds float8)');
  for (const [index, pair] of PAIRS.entries()) {
    for (const n of REQUESTS) {
      await host.psql(block(pair, n, `s${index}-${n}`));
      const medians = await host.psql('select percentile_disc(0.5) within group (order by microseconds)::int from times group by side order by side');
      const [short, other] = medians.split('\n').map(Number);
      line('Statements', ['statement', 'instead of', 'requests', 'µs', 'µs without it', 'times as fast'], [...pair.sides.map(nameOf), n, short, other, showRatio(other / short)]);
    }
  }
});
