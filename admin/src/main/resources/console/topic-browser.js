// Merges the partitions of a topic into the pages that the records tab shows.
//
// Records are ordered by the time of their append, which never decreases within a partition, and then by partition and
// offset. A position is an array with one offset for each partition.

import { CHARACTERS_MAX, PAGE_SIZE, RecordPage, SEARCH_BATCH, SEARCH_RECORDS_MAX, delay, max, min } from "./record-page.js";
import { TopicRecords } from "./topic-records.js";

// A browser has six connections to a server, and the rest of the console needs two.
const READS_IN_FLIGHT_MAX = 4;
const BATCH_MIN = 10;
const TAIL_DELAY_MILLIS = 250;

async function forEachConcurrently(items, action) {
  const remaining = items.values();
  const work = async () => {
    for (const item of remaining) await action(item);
  };
  await Promise.all(Array.from({ length: READS_IN_FLIGHT_MAX }, work));
}

export class TopicBrowser extends RecordPage {
  partitioned = true;
  /** The displayed records are the matches among the "searched" records between these positions. */
  start = [];
  end = [];
  searched = 0;
  /** The reason for each partition that the page leaves out, by index. */
  omitted = new Map();

  #partitions = [];
  #cache = new TopicRecords();

  /** Starts with the live tail of the given partitions from the API. */
  constructor(partitions, changed) {
    super(changed);
    this.update(partitions);
    this.follow();
  }

  /** Accepts the current heads and tails, which the live tail follows. */
  update(partitions) {
    this.#partitions = partitions.map(({ partition, stream: { name, status, problem }, head = 0, tail = 0 }) => ({
      index: partition,
      name,
      id: status?.id,
      head: BigInt(head),
      // A bookie that lags can report an earlier tail, which would move positions back and repeat records.
      tail: max(BigInt(tail), this.#partitions[partition]?.tail ?? 0n),
      problem: problem ?? (status ? undefined : "It has not been read yet."),
    }));
  }

  get hasOlder() {
    return this.#partitions.some(({ index, head }) => this.start[index] > head);
  }

  /** Shows the newest records, again after each update that can change them. Partitions without new records need no request. */
  async follow() {
    const signal = this.begin();
    Object.assign(this, { live: true, newestFirst: true });
    for (let shown; !signal.aborted; await delay(TAIL_DELAY_MILLIS)) {
      if (shown === this.#partitions) continue;
      const unchanged = shown && sameStates(shown, this.#partitions);
      shown = this.#partitions;
      // Large records do not fit into the cache, so a needless merge would download them again.
      if (unchanged && !this.failure && this.omitted.size === 0) continue;
      await this.showResult(() => this.#merge(false, ({ tail }) => tail, signal), signal);
    }
  }

  /** Shows the records from the given time, in milliseconds since the epoch. */
  seekTime(millis) {
    this.load(false, (signal) => this.#merge(true, (each) => (each.tail > each.head ? this.#cache.offsetAt(each, millis, signal) : each.tail), signal));
  }

  oldest() {
    this.#page(false, true, []);
  }

  older() {
    this.#page(this.newestFirst, false, this.start);
  }

  newer() {
    this.#page(this.newestFirst, true, this.end);
  }

  /** Searches again from the top of the displayed page. */
  setFilter(text) {
    this.filter = text;
    if (this.live) this.follow();
    else this.#page(this.newestFirst, !this.newestFirst, this.newestFirst ? this.end : this.start);
  }

  /**
   * A partition whose offset could not be read is searched completely, so that none of its records is skipped. One that
   * was added to the topic later has only newer records.
   */
  #page(newestFirst, forward, position) {
    const isAdded = (index) => position.length > 0 && index >= position.length;
    this.load(newestFirst, (signal) => this.#merge(forward, ({ index, head, tail }) => position[index] ?? (forward || isAdded(index) ? head : tail), signal));
  }

  /** Collects one page in either direction, starting in each partition at startOf(partition). */
  async #merge(forward, startOf, signal) {
    const partitions = this.#partitions;
    const step = forward ? 1n : -1n;
    const share = (records) => Math.ceil(records / Math.max(1, partitions.filter(({ head, tail }) => tail > head).length));
    const batch = step * BigInt(this.filter ? Math.min(SEARCH_BATCH, share(Number(SEARCH_RECORDS_MAX))) : Math.max(BATCH_MIN, share(PAGE_SIZE)));
    // Most partitions of a large topic contribute nothing to a page, so the first read of each is small.
    const firstBatch = step * BigInt(share(PAGE_SIZE));
    const origin = new Array(partitions.length);
    const position = new Array(partitions.length);
    // The timestamp of the next record of each partition that has one.
    const times = [];
    const omitted = new Map();
    const nextOffset = ({ index }) => position[index] - (forward ? 0n : 1n);
    const peek = async (partition, size) => {
      const { offset, timestamp } = await this.#cache.nearest(partition, nextOffset(partition), size, signal);
      position[partition.index] = forward ? offset : offset + 1n;
      times[partition.index] = timestamp;
    };
    const omitOnFailure = (partition, read) =>
      read().catch((failure) => {
        signal.throwIfAborted();
        times[partition.index] = undefined;
        omitted.set(partition.index, failure.message);
      });

    await forEachConcurrently(partitions, (partition) =>
      omitOnFailure(partition, async () => {
        if (partition.id) origin[partition.index] = position[partition.index] = max(partition.head, min(partition.tail, await startOf(partition)));
        if (partition.problem) throw new Error(partition.problem);
        await peek(partition, firstBatch);
      }));

    const records = [];
    let searched = 0;
    const receivedMax = this.#cache.received + CHARACTERS_MAX;
    while (records.length < PAGE_SIZE && searched < SEARCH_RECORDS_MAX && this.#cache.received < receivedMax) {
      const partition = partitions[nextPartition(times, forward)];
      if (!partition) break;
      await omitOnFailure(partition, async () => {
        const record = await this.#cache.record(partition, nextOffset(partition), batch, signal);
        if (record) {
          records.push(...this.matches([record]));
          searched++;
        }
        position[partition.index] += step;
        await peek(partition, batch);
      });
    }
    return { searched, omitted, ...(forward ? { records, start: origin, end: position } : { records: records.toReversed(), start: position, end: origin }) };
  }
}

const sameStates = (before, after) =>
  before.length === after.length && before.every((partition, index) => ["head", "tail", "problem"].every((field) => partition[field] === after[index][field]));

/** Returns the index of the partition whose record comes next, or -1. Both directions break ties consistently. */
const nextPartition = (times, forward) =>
  times.reduce((best, time, index) => (time !== undefined && (best < 0 || (forward ? time < times[best] : time >= times[best])) ? index : best), -1);
