// The state of the records tab that the browsers of a stream and of a topic share.

export const PAGE_SIZE = 50;
// With a filter, each request reads more records, and a search ends after this many records or characters.
export const SEARCH_BATCH = 1000;
export const SEARCH_RECORDS_MAX = 20000n;
export const CHARACTERS_MAX = 32 << 20;

export const delay = (millis) => new Promise((resolve) => setTimeout(resolve, millis));
export const max = (a, b) => (a > b ? a : b);
export const min = (a, b) => (a < b ? a : b);

/** A subclass adds hasOlder, and the methods that move: follow, oldest, older, newer, seekTime and setFilter. */
export class RecordPage {
  /** The displayed records in ascending order. */
  records = [];
  filter = "";
  live = false;
  newestFirst = true;
  busy = false;
  /** The number of records that the live tail has skipped, and that the filter has therefore not seen. */
  skipped = 0n;
  failure;
  /** The display options of each expanded record, by the key of its row. */
  expanded = new Map();
  changed;

  #controller;

  constructor(changed) {
    this.changed = changed;
  }

  /** Cancels the running search or pauses the live tail. The displayed records stay. */
  stop() {
    this.#controller?.abort();
    this.live = false;
    this.busy = false;
    this.changed();
  }

  /** Expands or collapses a record. The live tail is paused, because it would move the record out of view. */
  toggle(key) {
    if (this.live) this.stop();
    if (!this.expanded.delete(key)) this.expanded.set(key, {});
    this.changed();
  }

  setDisplay(key, options) {
    Object.assign(this.expanded.get(key), options);
    this.changed();
  }

  /** Cancels the running search, and returns the signal of the next one. */
  begin() {
    this.stop();
    this.#controller = new AbortController();
    this.busy = true;
    this.expanded.clear();
    return this.#controller.signal;
  }

  load(newestFirst, search) {
    const signal = this.begin();
    this.showResult(async () => ({ ...(await search(signal)), newestFirst, skipped: 0n }), signal);
  }

  /** Shows the result or the failure of search(), unless it has been cancelled. */
  async showResult(search, signal) {
    try {
      this.show(await search(), signal);
    } catch (failure) {
      if (!signal.aborted) Object.assign(this, { failure, busy: false });
      this.changed();
    }
  }

  show(result, signal) {
    signal.throwIfAborted();
    Object.assign(this, result, { failure: undefined, busy: false });
    this.changed();
  }

  /** Returns the records whose key, value or headers contain the filter, ignoring case. */
  matches(records) {
    const wanted = this.filter.toLowerCase();
    const texts = (record) => [record.key, record.text, ...(record.headers ?? []).flatMap((header) => [header.name, header.value])];
    return wanted ? records.filter((record) => texts(record).some((text) => text?.toLowerCase().includes(wanted))) : records;
  }
}
