/**
 * The gate's IndexedDB: scans, gate bundles and the device id. Each function is one transaction, so two tabs neither
 * share a `device_seq` nor both admit a ticket.
 * @import { Bundle, NewScan, Scan } from './types.js'
 */

/** @type {Promise<IDBDatabase> | undefined} */
let connection;

/**
 * @template T
 * @param {IDBRequest<T>} request
 * @returns {Promise<T>}
 */
const result = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

async function connect() {
  const request = indexedDB.open('rotunda-gate', 1);
  request.onupgradeneeded = () => {
    request.result.createObjectStore('values');
    const scans = request.result.createObjectStore('scans', { keyPath: 'seq', autoIncrement: true });
    for (const field of ['ticket', 'todo', 'at']) scans.createIndex(field, ['venue', field]);
  };
  const database = await result(request);
  database.onversionchange = () => database.close();
  return database;
}

/**
 * Resolves when the transaction is on disk.
 * @template T
 * @param {IDBTransactionMode} mode
 * @param {(scans: IDBObjectStore, values: IDBObjectStore) => Promise<T>} work Must await only requests of this transaction.
 */
async function transact(mode, work) {
  const begin = async (/** @type {Promise<IDBDatabase>} */ database) =>
    (await database).transaction(['scans', 'values'], mode, { durability: 'strict' });
  // Browsers close the connection of a page in the background, and when its data is deleted.
  const transaction = await begin((connection ??= connect())).catch(() => begin((connection = connect())));
  const committed = new Promise((resolve, reject) => {
    transaction.oncomplete = resolve;
    transaction.onabort = () => reject(transaction.error);
  });
  const working = work(transaction.objectStore('scans'), transaction.objectStore('values'));
  return (await Promise.all([working, committed]))[0];
}

export const newDeviceId = () => `web-${crypto.getRandomValues(new Uint32Array(3)).join('-')}`;

/** All entries of a venue in an index: an array sorts after every other key. */
const ofVenue = (/** @type {string} */ venue) => IDBKeyRange.bound([venue], [venue, []]);

/**
 * Stores the scan that `decide` makes from the ticket's earlier scans.
 * @param {string} venue
 * @param {string} ticket
 * @param {(earlier: Scan[]) => NewScan} decide
 * @returns {Promise<Scan>}
 */
export const addScan = (venue, ticket, decide) =>
  transact('readwrite', async (scans, values) => {
    // An emptied store counts from 1 again, so it needs a new device id.
    const device = (await result(values.get('device'))) ?? newDeviceId();
    values.put(device, 'device');
    const scan = { ...decide(ticket ? await result(scans.index('ticket').getAll([venue, ticket])) : []), device };
    return { ...scan, seq: Number(await result(scans.add(scan))) };
  });

/**
 * Changes the current versions of scans, and returns them.
 * @param {Scan[]} targets
 * @param {(scan: Scan, index: number) => void} change
 * @returns {Promise<Scan[]>}
 */
export const changeScans = (targets, change) =>
  transact('readwrite', async (scans) => {
    const stored = await Promise.all(targets.map(({ seq }) => result(scans.get(seq))));
    return stored.filter((scan, index) => {
      if (!scan || scan.at !== targets[index]?.at) return false;
      change(scan, index);
      scans.put(scan);
      return true;
    });
  });

/**
 * @param {'ticket' | 'todo' | 'at'} index
 * @param {IDBValidKey | IDBKeyRange} range Of `[venue, value]`.
 * @returns {Promise<Scan[]>}
 */
export const findScans = (index, range) => transact('readonly', (scans) => result(scans.index(index).getAll(range)));

/** @param {string} venue */
export const countUnsent = (venue) =>
  transact('readonly', (scans) => result(scans.index('todo').count(ofVenue(venue))));

/** @param {string} venue */
export const countUnsentElsewhere = async (venue) =>
  (await transact('readonly', (scans) => result(scans.index('todo').count()))) - (await countUnsent(venue));

/**
 * Deletes old scans, but never an unsent one.
 * @param {string} venue
 * @param {number} before
 */
export const deleteSent = (venue, before) =>
  transact('readwrite', async (scans) => {
    const old = await result(scans.index('at').getAll(IDBKeyRange.bound([venue], [venue, before])));
    for (const scan of old) if (!scan.todo) scans.delete(scan.seq);
  });

/**
 * @param {string} venue
 * @returns {Promise<Bundle | undefined>}
 */
export const loadBundle = (venue) => transact('readonly', (_, values) => result(values.get(['bundle', venue])));

/**
 * @param {string} venue
 * @param {Bundle | undefined} bundle
 */
export const saveBundle = (venue, bundle) =>
  transact('readwrite', (_, values) => result(values.put(bundle, ['bundle', venue])));

/** @param {string} device */
export const saveDeviceId = (device) => transact('readwrite', (_, values) => result(values.put(device, 'device')));
