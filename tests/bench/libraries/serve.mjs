// The child's side of process.mjs.
import { createInterface } from 'node:readline';

/** Exits when the parent does. @param {(request: any) => Promise<unknown>} answer */
export function serve(answer) {
  createInterface({ input: process.stdin })
    .on('line', async (text) => console.log(JSON.stringify(await answer(JSON.parse(text)))))
    .on('close', () => process.exit());
}
