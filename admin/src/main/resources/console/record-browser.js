// Reads the records that the records tab shows: a page at any position, or the live tail.
//
// The live tail uses long polling instead of server-sent events. A stream can be written faster than a browser can
// receive it, and with polling the browser can skip to the newest records instead of falling behind.

import { exact, request, streamPath } from "./api.js";
import { CHARACTERS_MAX, PAGE_SIZE, RecordPage, SEARCH_BATCH, SEARCH_RECORDS_MAX, delay, max, min } from "./record-page.js";

// A tab that becomes hidden keeps one of the browser's few connections for at most this time.
const LONG_POLL_MILLIS = 5000;
const TAIL_DELAY_MILLIS = 500;
const RETRY_DELAY_MILLIS = 2000;

const characters = (records) => records.reduce((sum, record) => sum + (record.value?.length ?? 0), 0);

export class RecordBrowser extends RecordPage {
  stream;
  /** The displayed records are the matches among the offsets from start to before end. */
  start = 0n;
  end = 0n;
  head = 0n;

  /** Starts at the given offset, or with the live tail if the offset is undefined. */
  constructor(stream, offset, changed) {
    super(changed);
    this.stream = stream;
    if (offset === undefined) this.follow();
    else this.seekOffset(offset);
  }

  get hasOlder() {
    return this.start > this.head;
  }

  get searched() {
    return this.end - this.start;
  }

  /** Shows the newest records, and then new records as they are appended. */
  async follow() {
    const signal = this.begin();
    Object.assign(this, { live: true, newestFirst: true, skipped: 0n });
    for (let started = false; !signal.aborted; ) {
      try {
        if (!started) this.show(await this.#searchBackward(undefined, signal), signal);
        else if (!document.hidden) await this.#readNewRecords(signal);
        started = true;
      } catch (failure) {
        if (signal.aborted) return;
        // After a truncation, start again at the newest records.
        if (failure.code === "OFFSET_TRUNCATED") started = false;
        else Object.assign(this, { failure, busy: false });
        this.changed();
        await delay(RETRY_DELAY_MILLIS);
      }
      await delay(TAIL_DELAY_MILLIS);
    }
  }

  async #readNewRecords(signal) {
    // Without a wait, the end of an outage is noticed immediately.
    const page = await this.#read({ from: this.end, limit: SEARCH_BATCH, wait: this.failure ? 0 : LONG_POLL_MILLIS }, signal);
    const records = [...this.records, ...this.matches(page.records)];
    let end = exact(page, "next");
    const behind = exact(page, "tail") - end;
    if (behind > SEARCH_BATCH) {
      this.skipped += behind - BigInt(PAGE_SIZE);
      end += behind - BigInt(PAGE_SIZE);
    }
    const kept = records.slice(-PAGE_SIZE);
    this.show({ records: kept, start: kept.length < records.length ? exact(kept[0], "offset") : this.start, end }, signal);
    if (page.endOfStream) this.stop();
  }

  seekOffset(text) {
    this.load(false, (signal) => {
      if (!/^[0-9]+$/.test(text)) throw new Error(`“${text}” is not an offset. An offset is a non-negative integer.`);
      return this.#searchForward({ from: text }, signal);
    });
  }

  /** Shows the records from the given time, in milliseconds since the epoch. */
  seekTime(millis) {
    this.load(false, (signal) => this.#searchForward({ since: new Date(millis).toISOString() }, signal));
  }

  oldest() {
    this.load(false, (signal) => this.#searchForward({ from: "head" }, signal));
  }

  older() {
    this.load(this.newestFirst, (signal) => this.#searchBackward(this.start, signal));
  }

  newer() {
    this.load(this.newestFirst, (signal) => this.#searchForward({ from: this.end }, signal));
  }

  /** Searches again from the top of the displayed page. */
  setFilter(text) {
    this.filter = text;
    if (this.live) this.follow();
    else if (this.newestFirst) this.load(true, (signal) => this.#searchBackward(this.end, signal));
    else this.load(false, (signal) => this.#searchForward({ from: this.start }, signal));
  }

  #read(parameters, signal) {
    return request(streamPath(this.stream, "/records", { ...parameters, skip: "removed" }), { signal });
  }

  async #bounds(signal) {
    const stream = await request(streamPath(this.stream), { signal });
    const losses = stream.ledgers.filter((segment) => segment.state === "LOSS_ACCEPTED").map((segment) => ({ from: exact(segment, "from"), to: exact(segment, "to") }));
    return { head: exact(stream, "head"), tail: exact(stream, "tail"), losses };
  }

  async #searchForward(position, signal) {
    const { head } = await this.#bounds(signal);
    const limit = this.filter ? SEARCH_BATCH : PAGE_SIZE;
    // Records before the head have been deleted, so such an offset starts at the oldest record.
    const truncated = position.from !== undefined && position.from !== "head" && BigInt(position.from) < head;
    let page = await this.#read({ ...(truncated ? { from: "head" } : position), limit }, signal);
    const start = page.records.length > 0 ? exact(page.records[0], "offset") : exact(page, "next");
    const records = [];
    for (let received = 0, searched = 0; ; ) {
      records.push(...this.matches(page.records));
      received += characters(page.records);
      searched += page.records.length;
      const end = exact(page, "next");
      if (records.length > PAGE_SIZE) return { records: records.slice(0, PAGE_SIZE), start, end: exact(records[PAGE_SIZE], "offset"), head };
      const exhausted = page.records.length === 0 || end >= exact(page, "tail") || searched >= SEARCH_RECORDS_MAX || received >= CHARACTERS_MAX;
      if (exhausted || records.length === PAGE_SIZE) return { records, start, end, head };
      page = await this.#read({ from: end, limit }, signal);
    }
  }

  /** Searches the records before the given offset, or before the tail if the offset is undefined. */
  async #searchBackward(before, signal) {
    const { head, tail, losses } = await this.#bounds(signal);
    const end = max(head, before ?? tail);
    const batchMax = BigInt(this.filter ? SEARCH_BATCH : PAGE_SIZE);
    let batch = batchMax;
    let start = end;
    let records = [];
    for (let received = 0, searched = 0; start > head && records.length < PAGE_SIZE && searched < SEARCH_RECORDS_MAX && received < CHARACTERS_MAX; ) {
      const loss = losses.findLast((each) => each.from < start);
      if (loss && loss.to >= start) {
        start = max(head, loss.from);
        continue;
      }
      const from = max(max(head, loss?.to ?? head), start - batch);
      const page = await this.#read({ from, limit: min(batchMax, start - from), minOffset: start }, signal);
      received += characters(page.records);
      if (exact(page, "next") >= start) {
        const found = page.records.filter((record) => exact(record, "offset") < start);
        records = [...this.matches(found), ...records];
        searched += found.length;
        // A compacted stream can have long holes, so the range grows while it has few records.
        if (found.length >= start - from) batch = min(batchMax, batch + 1n);
        else if (2 * found.length <= batchMax) batch *= 2n;
        start = from;
      } else if (start - from > batchMax) {
        batch = (start - from) / 2n;
      } else if (page.records.length > 0) {
        // The size limit of a response ended the page before it reached the records that were already read.
        batch = BigInt(page.records.length);
      } else {
        throw new Error(`The record at offset ${from} is not readable yet. Try again.`);
      }
    }
    const kept = records.slice(-PAGE_SIZE);
    return { records: kept, start: kept.length < records.length ? exact(kept[0], "offset") : start, end, head };
  }
}
