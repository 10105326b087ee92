// The types that programs for 0.9.0 can import from queen-jobs/dist/NAME.
export const RELEASED_TYPES = {
    index:
        'FakeJobs Jobs PermanentError QueenError Task AddOptions Flow FlowStatus Added Job ' +
        'RunningJob Handlers QueueOptions Worker WorkOptions Around TaskHandler ' +
        'TaskAddOptions Transaction Fake TaskOptions TaskJob',
    attempt: 'Attempt RunningJob Handler Handlers Delivery Outcome',
    broker: 'Broker Token Limits',
    database: 'Transaction',
    definitions: 'Broker',
    errors: 'QueenError PermanentError',
    fake: 'FakeJobs Fake',
    fake_broker: 'FakeBroker AddedJob',
    fake_run: 'Fake',
    groups: 'Groups',
    input: 'When Identity Flow AddOptions',
    jobs: 'Jobs AddOptions When Added Job FlowStatus Parts',
    queues: 'Queues CommonQueueOptions QueueOptions Knowledge Broker',
    schema: 'Issue Verdict Schema',
    task: 'Task Job Added When WithHeaders WithTransaction TaskAddOptions Client TaskJob',
    task_handlers: 'TaskHandler Work Around WorkOptions Worker',
    task_options: 'Recurrence Definition Schedule TaskOptions',
    work_options: 'WorkOptions QueueWork',
    endpoint: 'endpoint',
    worker: 'Worker WorkOptions',
};
