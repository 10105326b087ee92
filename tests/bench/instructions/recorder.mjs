// A relay between the broker and PostgreSQL, which records the statements of pushes, pops, acks and transactions.
import { once } from 'node:events';
import net from 'node:net';
import { BACKGROUND_STATEMENTS, SESSION_SET_UP } from '../../lib/internals/load_counts.mjs';
import { namePrepared, nameRun, onAnswers, onStatements, typeOf } from './protocol.mjs';

/** The sessions of the keeper and of other lanes work by the clock. */
export const REQUEST_SESSIONS = 'queen-(push|pop|ack|transaction|flusher)';
/** So do these statements in the others. The last one refreshes the ready board. */
const BY_THE_CLOCK = [BACKGROUND_STATEMENTS, SESSION_SET_UP, /log_pop_ready_v/];

/** @typedef {{statement: Buffer, answer?: Buffer}} Call */

/** A set-up names the process id that its session was told. With another one it assumes a pooler, and its settings do not last.
 * @param {Buffer} statement @param {number} pid of the session that repeats it @returns {Buffer} */
export function withProcessId(statement, pid) {
  if (typeOf(statement) !== 'Q') return statement;
  const query = Buffer.from(statement.toString('latin1').replace(/(?<=pg_backend_pid\(\) <> )\d+/, String(pid)), 'latin1');
  query.writeUInt32BE(query.length - 1, 1);
  return query;
}

/** What several sessions have sent, arranged so that one session can repeat it. */
export class Recording {
  /** A session's start, and each set-up and prepared statement once. @type {Map<string, Call>} */
  #preamble = new Map();
  /** @type {Call[]} */
  #calls = [];
  /** The names of the statements that no request causes. @type {Set<string>} */
  #background = new Set();

  get preamble() {
    return [...this.#preamble.values()];
  }

  /** @returns {Call[]} the other calls, since the last time. One that is under way gets its answer later. */
  take() {
    return this.#calls.splice(0);
  }

  /** @returns {{sent: (data: Buffer) => void, answered: (data: Buffer) => void}} the listeners for a new session */
  session() {
    /** @type {Call[]} */
    const unanswered = [];
    let number = 0, isWanted = false;
    const sent = onStatements((statement, messages) => {
      const call = { statement }, text = statement.toString('latin1');
      unanswered.push(call);
      if (++number === 1) isWanted = new RegExp(REQUEST_SESSIONS).test(text);
      if (!isWanted || messages.some((message) => this.#background.has(nameRun(message)))) return;
      const name = namePrepared(messages[0]);
      if (number === 1) this.#preamble.set('start', call);
      else if (name && BY_THE_CLOCK.some((pattern) => pattern.test(text))) this.#background.add(name);
      else if (name || number === 2) this.#preamble.set(text, call);
      else this.#calls.push(call);
    });
    return { sent, answered: onAnswers((answer) => Object.assign(unanswered.shift() ?? {}, { answer })) };
  }
}

/** @param {string} socket PostgreSQL's @param {Recording} recording @returns {Promise<net.Server>} on a port of 127.0.0.1 */
export async function startRelay(socket, recording) {
  const relay = net.createServer({ noDelay: true }, (client) => {
    const server = net.connect(socket);
    const { sent, answered } = recording.session();
    client.on('data', sent);
    server.on('data', answered);
    for (const [from, to] of [[client, server], [server, client]]) from.on('error', () => to.destroy()).pipe(to);
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  return relay;
}
