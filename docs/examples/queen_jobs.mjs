// Forwards to the package queen-jobs, for programs that import this file. New programs import the package.
// A copy needs `npm install --install-links QUEEN/app/clients/node`, where QUEEN is Queen's clone or /usr/share/doc/queen.
export { FakeJobs, Jobs, PermanentError, QueenError } from 'queen-jobs';

/**
 * @typedef {import('queen-jobs').AddOptions} AddOptions
 * @typedef {import('queen-jobs').Job} Job
 * @typedef {import('queen-jobs').RunningJob} RunningJob
 */
