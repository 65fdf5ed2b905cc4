// @ts-check
// Hints for the forms that the schema does not give. A kind or setting without a hint still gets its controls.

/**
 * The fields that an object always shows, by its name; it offers the others in a list. `beside X` has the further fields of the
 * alternative X, and `with X` those without which X is invalid.
 * @type {Record<string, string[]>}
 */
export const MAIN = {
    client: ['keys', 'reads'],
    handler: ['replicas', 'max_concurrent', 'deadlines'],
    cache: ['replicas', 'stale_if_error', 'writes', 'coalesce', 'leases'],
    queue: ['replicas', 'visibility_timeout', 'max_receives', 'dead_letters_to', 'order', 'replies', 'durable'],
    single: ['sync'],
    majority_register: ['replicas', 'timeout'],
    quorum: ['replicas', 'n', 'r', 'w', 'versions', 'sloppy'],
    raft: ['replicas', 'reads', 'heartbeat'],
    transactional: ['replicas', 'isolation'],
    primary_replica: ['replicas', 'wait_for', 'failover', 'apply'],
    failover: ['after', 'fence', 'witnesses'],
    host: ['cores', 'speed', 'work', 'max_connections'],
    work: ['read', 'write'],
    readiness: ['period', 'timeout', 'failure_threshold', 'through_entry', 'steps'],
    liveness: ['period', 'timeout', 'failure_threshold', 'through_entry', 'steps'],
    exponential: [],
    retry: ['attempts', 'resend_writes'],
    backoff: ['initial'],
    'beside call': ['endpoint', 'as', 'key', 'times', 'optional', 'undo', 'pool', 'reads', 'inserts', 'fencing'],
    locked: ['key', 'max_wait'],
    'beside queue': ['at_once'],
    'beside topic': ['group', 'at_once', 'batch', 'commit_every', 'max_poll', 'on_failure'],
    'beside changes': ['batch', 'on_failure'],
    'with topic': ['group'],
};

/** The alternatives to which a further field belongs. By default it belongs to the step `call`, and elsewhere to all. @type {Record<string, string[]>} */
export const OWNERS = {
    per_request: ['wait'],
    required: ['all'],
    heartbeat: ['queue'],
    ...Object.fromEntries(['group', 'batch', 'commit_every', 'max_poll', 'session_timeout', 'on_failure'].map((name) => [name, ['topic', 'changes']])),
};

/**
 * The fields that a group of settings needs from the start, by the end of its pointer, given the replicas of its service.
 * @type {[RegExp, (replicas: number) => object][]}
 */
export const NEEDED = [[/\/primary_replica\/failover$/, (replicas) => (replicas === 2 ? { witnesses: 1 } : {})]];

/** First values by the end of their pointers, where the example of the schema would be odd. @type {[RegExp, any][]} */
export const STARTS = [
    [/\/shards\/count$/, 4],
    [/\/count$/, 100],
    [/\/max_concurrent$/, 50],
    [/\/(max_waiting|max_connections)$/, 100],
    [/\/capacity$/, 1000],
    [/\/max_receives$/, 5],
    [/\/pool$/, 10],
    [/\/times$/, 3],
    [/\/empirical$/, [{ quantile: 0, value: '1ms' }, { quantile: 1, value: '10ms' }]],
    [/\/samples$/, { values: '1 2 10', unit: 'ms' }],
    [/\/(work|wait|apply|work\/\w+)$/, '2ms'],
    [/\/else_after$/, '1s'],
    [/\/endpoints\/[^/]+$/, { read: 1 }],
];
