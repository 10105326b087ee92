// A library's own process. It answers each line of JSON on its standard input with one on its standard output.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { pythonWith } from '../../clients/venv.mjs';
import { checkout } from '../../lib/instance.mjs';

const ANSWER_LIMIT_MS = 180_000;

/** @param {string} script in this folder
 * @param {string} [tree] whose packages it uses
 * @returns {Promise<{ask: (request: object) => Promise<any>, end: () => Promise<unknown>}>} */
export async function startProcess(script, tree = checkout) {
  const program = script.endsWith('.py') ? await pythonWith('bench') : process.execPath;
  const env = { ...process.env, QUEEN_BENCH_TREE: tree, PYTHONPATH: path.join(tree, 'app/clients/python') };
  const child = spawn(program, [path.join(checkout, 'tests/bench/libraries', script)], { env, stdio: ['pipe', 'pipe', 'inherit'] });
  const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator](), ended = once(child, 'exit');
  child.stdin.on('error', () => {}); // ask() reports the missing answer
  function end() {
    child.kill('SIGKILL');
    return ended;
  }
  return {
    end,
    async ask(request) {
      child.stdin.write(`${JSON.stringify(request)}\n`);
      const limit = setTimeout(end, ANSWER_LIMIT_MS), { done, value } = await answers.next();
      clearTimeout(limit);
      if (done) throw new Error(`${script} did not answer ${JSON.stringify(request)}`);
      return JSON.parse(value);
    },
  };
}
