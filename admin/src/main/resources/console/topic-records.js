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
  // For an offset in a hole, the offset at which a search continues in each direction.
  #afterHole = new BoundedMap(TIMESTAMPS_MAX);
  #beforeHole = new BoundedMap(TIMESTAMPS_MAX);
  // For each partition, the number of records like those of its last response that fit into one batch.
  #batchMax = [];

  /**
   * Finds the offset and timestamp of the first record from "offset" on, in the direction of the batch. It passes over
   * the holes of a compacted stream. If there is no record, the result is an offset just outside the partition.
   */
  async nearest(partition, offset, batch, signal) {
    const size = this.#size(partition, batch);
    for (let span = size; offset >= partition.head && offset < partition.tail; ) {
      const key = `${partition.index}/${offset}`;
      const timestamp = this.#timestamps.get(key);
      if (timestamp !== undefined) return { offset, timestamp };
      const beyond = (batch > 0n ? this.#afterHole : this.#beforeHole).get(key);
      if (beyond !== undefined) {
        offset = beyond;
        continue;
      }
      const { records, from, next } = await this.#readAround(partition, offset, batch > 0n ? size : -span, size, signal);
      const offsets = records.map((record) => exact(record, "offset"));
      if (next <= offset) {
        // The limits of a response ended the batch before the offset.
        span = span > size ? span / 2n : 1n;
      } else if (batch > 0n) {
        offset = offsets[0] ?? next;
      } else {
        const before = offsets.findLast((each) => each <= offset) ?? from - 1n;
        if (before < offset) this.#beforeHole.addAll([[key, before, 0]]);
        offset = before;
        span *= 2n;
      }
    }
    return { offset: max(partition.head - 1n, min(partition.tail, offset)) };
  }

  /** Resolves to undefined if compaction has removed the record. */
  async record(partition, offset, batch, signal) {
    const cached = this.#records.get(`${partition.index}/${offset}`);
    if (cached) return cached;
    const size = this.#size(partition, batch);
    const { records, next } = await this.#readAround(partition, offset, batch > 0n ? size : -size, size, signal);
    // The size limit of a response can end the batch before the record.
    return next > offset ? records.find((record) => exact(record, "offset") === offset) : this.record(partition, offset, 1n, signal);
  }

  #size(partition, batch) {
    const wanted = max(batch, -batch);
    return min(wanted, this.#batchMax[partition.index] ?? wanted);
  }

  /** Reads at most "limit" records for a range of offsets that starts at "offset", or ends there if the span is negative. */
  async #readAround(partition, offset, span, limit, signal) {
    const [from, end] = span > 0n ? [offset, min(partition.tail, offset + span)] : [max(partition.head, offset + 1n + span), offset + 1n];
    const page = await this.#read(partition, { from, limit: min(limit, end - from), minOffset: end }, signal);
    const next = exact(page, "next");
    if (next <= offset && from === offset) throw new Error(`The record at offset ${offset} is not readable yet. Try again.`);
    return { records: page.records, from, next };
  }

  /** Finds the offset of the first record that was appended at or after a time. */
  async offsetAt(partition, millis, signal) {
    const page = await this.#read(partition, { since: new Date(millis).toISOString(), limit: 1 }, signal);
    return page.records.length > 0 ? exact(page.records[0], "offset") : exact(page, "next");
  }

  async #read(partition, parameters, signal) {
    const page = await request(streamPath(partition, "/records", { ...parameters, skip: "removed" }), { signal });
    const records = page.records.map((record) => ({ ...record, partition: partition.index, stream: partition.name, characters: JSON.stringify(record).length }));
    const key = (record) => `${partition.index}/${exact(record, "offset")}`;
    const characters = records.reduce((sum, record) => sum + record.characters, 0);
    this.received += characters;
    if (records.length > 0) this.#batchMax[partition.index] = BigInt(Math.ceil((records.length * BATCH_CHARACTERS) / characters));
    this.#records.addAll(records.map((record) => [key(record), record, record.characters]));
    this.#timestamps.addAll(records.map((record) => [key(record), record.timestamp, 0]));
    const offsets = records.map((record) => exact(record, "offset"));
    const holes = offsets.slice(1).map((after, index) => [offsets[index], after]).filter(([before, after]) => after > before + 1n);
    this.#afterHole.addAll(holes.map(([before, after]) => [`${partition.index}/${before + 1n}`, after, 0]));
    this.#beforeHole.addAll(holes.map(([before, after]) => [`${partition.index}/${after - 1n}`, before, 0]));
    return { ...page, records };
  }
}
