// The API calls with which each page of nginx/dashboard/pages/ opens.

const PAGE = 'limit=25&offset=0';
const BY_PENDING = `sort=pending&${PAGE}&count=true`;
const BY_NAME = `sort=name&${PAGE}&count=true`;

/** The names must need no encoding.
 * @param {{queue: string, partition: string, group: string, partitionId: string, transactionId: string}} shown
 * @returns {Record<string, (string | [string, object])[]>} by the page's title: targets below /api/v1/, those of a POST with their body */
export function dashboardPages({ queue, partition, group, partitionId, transactionId }) {
  const tab = (target) => [`resources/queues/${queue}?limit=1`, target];
  const diagnosis = (filter) => tab(`resources/queues/${queue}/why?${filter}limit=3&offset=0&byCause=true`);
  const messages = (filter) => [`messages?${filter}${PAGE}&from=1970-01-01T00:00:00.000Z`];
  const statuses = ['pending', 'processing', 'completed', 'dead_letter'];
  return {
    'overview': ['whoami', 'resources/attention?byCause=true&limit=1000', 'resources/activity?minutes=13', 'resources/queues?sort=pending&count=true&limit=8'],
    'queues': [`resources/queues?${BY_PENDING}`],
    'queue: diagnosis': diagnosis(''),
    'queue: diagnosis of a group': diagnosis(`consumerGroup=${group}&`),
    'queue: diagnosis of a partition': diagnosis(`partition=${partition}&`),
    'queue: groups': tab(`consumer-groups?queue=${queue}&${BY_PENDING}`),
    'queue: leases': tab(`resources/queues/${queue}/leases?${PAGE}`),
    'queue: partitions': tab(`resources/partitions?queue=${queue}&${BY_PENDING}`),
    'queue: partitions by name': tab(`resources/partitions?queue=${queue}&${BY_NAME}`),
    'queue: search for a partition': tab(`resources/partitions?queue=${queue}&search=${partition}&${BY_PENDING}`),
    'queue: options': tab(`resources/queues/${queue}?limit=1`),
    'consumer groups': [`consumer-groups?${BY_PENDING}`],
    'messages': messages(''),
    'messages of the queue': messages(`queue=${queue}&`),
    'messages of a partition': messages(`queue=${queue}&partition=${partition}&`),
    ...Object.fromEntries(statuses.map((status) => [`messages of the queue, ${status.replace('_', ' ')}`, messages(`queue=${queue}&status=${status}&`)])),
    'a message': [`messages/${partitionId}/${transactionId}`, `traces/${partitionId}/${transactionId}`],
    'traces': [`traces/names?${PAGE}`],
    'a trace': [`traces/by-name/order?${PAGE}`],
    'dead letters': [`dlq/reasons?groupBy=cause&${PAGE}`],
    'dead letters of a reason': [`dlq?queue=${queue}&reason=failed&${PAGE}&count=true`],
    'timers': ['resources/timers?limit=25'],
    'key/value': ['resources/kv/namespaces'],
    'key/value: a namespace': [['resources/kv/list', { namespace: 'orders', prefix: '', limit: 25 }]],
    'system': ['system/shared-state', 'analytics/postgres-stats'],
  };
}
