// The broker sends back times that PostgreSQL has told it, such as that of a partition's last write. A repeated statement needs the new ones.

const POSTGRES_EPOCH_US = BigInt(Date.UTC(2000, 0)) * 1000n;
const DAY_US = 86_400_000_000n;
const BYTES = 8;

/** @param {bigint} us since 1970 */
const isRecent = (us, now = BigInt(Date.now()) * 1000n) => us > now - DAY_US && us < now + DAY_US;

/** @param {Buffer} bytes @returns {{at: number, us: bigint}[]} whatever reads as a recent binary timestamp */
function timestampsIn(bytes) {
  const all = Array.from({ length: Math.max(bytes.length - BYTES + 1, 0) }, (_, at) => ({ at, us: bytes.readBigInt64BE(at) + POSTGRES_EPOCH_US }));
  return all.filter(({ us }) => isRecent(us));
}

/** @param {Buffer} answer @returns {bigint[]} its timestamps, and the times that its JSON has in microseconds */
function timesIn(answer) {
  const numbers = answer.toString('latin1').match(/\b\d{16}\b/g) ?? [];
  return [...timestampsIn(answer).map(({ us }) => us), ...numbers.map(BigInt).filter((us) => isRecent(us))];
}

export class Times {
  /** @type {Map<bigint, bigint>} */
  #repeatedByRecorded = new Map();

  /** @param {Buffer} recorded @param {Buffer} repeated answers to one statement */
  learn(recorded, repeated) {
    const [before, now] = [recorded, repeated].map(timesIn);
    if (before.length === now.length) before.forEach((us, i) => this.#repeatedByRecorded.set(us, now[i]));
  }

  /** @param {Buffer} statement a recorded one @returns {Buffer} */
  update(statement) {
    const updated = Buffer.from(statement);
    for (const { at, us } of timestampsIn(statement)) updated.writeBigInt64BE((this.#repeatedByRecorded.get(us) ?? us) - POSTGRES_EPOCH_US, at);
    return updated;
  }
}
