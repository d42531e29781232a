// Reads and caches single records of a topic's partitions, so that a merge needs few requests and bounded memory.

import { exact, request, streamPath } from "./api.js";
import { CHARACTERS_MAX, max, min } from "./record-page.js";

const RECORDS_MAX = 50000;
const TIMESTAMPS_MAX = 100000;
// Half of the size at which the server ends a response.
const BATCH_CHARACTERS = 2 << 20;

/** A map that drops its oldest entries when it exceeds a number of entries or a total size. */
class BoundedMap {
  #entries = new Map();
  #entriesMax;
  #characters = 0;

  constructor(entriesMax) {
    this.#entriesMax = entriesMax;
  }

  get(key) {
    return this.#entries.get(key)?.value;
  }

  /** Adds [key, value, characters] triples. */
  addAll(triples) {
    for (const [key, value, characters] of triples.filter(([added]) => !this.#entries.has(added))) {
      this.#entries.set(key, { value, characters });
      this.#characters += characters;
    }
    for (const [key, { characters }] of this.#entries) {
      if (this.#entries.size <= this.#entriesMax && this.#characters <= CHARACTERS_MAX) break;
      this.#entries.delete(key);
      this.#characters -= characters;
    }
  }
}

/**
 * A partition is { index, name, id, head, tail }. If a record is not cached, the read also fetches its neighbours:
 * up to "batch" records in total, which follow it if the number is positive, and precede it if it is negative.
 */
export class TopicRecords {
  /** The number of characters that all reads have fetched. */
  received = 0;

  #records = new BoundedMap(RECORDS_MAX);
  // A merge needs a timestamp of every partition, even if one record of each does not fit into the cache.
  #timestamps = new BoundedMap(TIMESTAMPS_MAX);
  // For each partition, the number of records like those of its last response that fit into one batch.
  #batchMax = [];

  async timestamp(partition, offset, batch, signal) {
    return this.#timestamps.get(`${partition.index}/${offset}`) ?? (await this.record(partition, offset, batch, signal)).timestamp;
  }

  async record(partition, offset, batch, signal) {
    const cached = this.#records.get(`${partition.index}/${offset}`);
    if (cached) return cached;
    const wanted = max(batch, -batch);
    const size = min(wanted, this.#batchMax[partition.index] ?? wanted);
    const [from, end] = batch > 0n ? [offset, min(partition.tail, offset + size)] : [max(partition.head, offset + 1n - size), offset + 1n];
    const { records } = await this.#read(partition, { from, limit: end - from, minOffset: end }, signal);
    const found = records.find((record) => exact(record, "offset") === offset);
    if (found) return found;
    if (from === offset) throw new Error(`The record at offset ${offset} is not readable yet. Try again.`);
    // The size limit of a response ended the batch before the record.
    return this.record(partition, offset, 1n, signal);
  }

  /** Finds the offset of the first record that was appended at or after a time. */
  async offsetAt(partition, millis, signal) {
    const page = await this.#read(partition, { since: new Date(millis).toISOString(), limit: 1 }, signal);
    return page.records.length > 0 ? exact(page.records[0], "offset") : exact(page, "next");
  }

  async #read(partition, parameters, signal) {
    const page = await request(streamPath(partition, "/records", parameters), { signal });
    const records = page.records.map((record) => ({ ...record, partition: partition.index, stream: partition.name, characters: JSON.stringify(record).length }));
    const key = (record) => `${partition.index}/${exact(record, "offset")}`;
    const characters = records.reduce((sum, record) => sum + record.characters, 0);
    this.received += characters;
    if (records.length > 0) this.#batchMax[partition.index] = BigInt(Math.ceil((records.length * BATCH_CHARACTERS) / characters));
    this.#records.addAll(records.map((record) => [key(record), record, record.characters]));
    this.#timestamps.addAll(records.map((record) => [key(record), record.timestamp, 0]));
    return { ...page, records };
  }
}
