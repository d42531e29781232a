// A list that the server filters, sorts and pages. It keeps its position while the user visits other pages.

import { poll, request } from "./api.js";
import { h } from "./dom.js";
import { count } from "./format.js";

const PAGE_SIZE = 50;
const TYPING_DELAY_MILLIS = 150;

export class Listing {
  #path;
  #query;
  #typingTimer;
  /** The source from poll(), while the list is open. */
  source;

  constructor(path, sort) {
    this.#path = path;
    this.#query = { by: "topic", filter: "", sort, skip: 0, limit: PAGE_SIZE };
  }

  get filter() {
    return this.#query.filter;
  }

  open(changed) {
    this.close();
    this.source = poll((signal) => this.#load(signal), changed);
  }

  close() {
    clearTimeout(this.#typingTimer);
    this.source?.stop();
  }

  async #load(signal) {
    const page = await request(`${this.#path}?${new URLSearchParams(this.#query)}`, { signal });
    if (this.#query.skip === 0 || this.#query.skip < page.matching) return page;
    // The rows of this page have been deleted.
    this.#query.skip = 0;
    return this.#load(signal);
  }

  #change(changes) {
    Object.assign(this.#query, { skip: 0 }, changes);
    this.source.refresh();
  }

  /** Returns a column for table() that sorts by the given key. Numbers are first sorted in descending order. */
  sortable(title, key, number) {
    const { sort } = this.#query;
    const [first, second] = number ? [`-${key}`, key] : [key, `-${key}`];
    return { title, number, order: sort === key ? "ascending" : sort === `-${key}` && "descending", onSort: () => this.#change({ sort: sort === first ? second : first }) };
  }

  /** Renders the filter and the paging buttons. */
  toolbar(label, matching) {
    const { filter, skip } = this.#query;
    const onInput = ({ target }) => {
      clearTimeout(this.#typingTimer);
      this.#typingTimer = setTimeout(() => this.#change({ filter: target.value }), TYPING_DELAY_MILLIS);
    };
    return h(
      "div.toolbar",
      { "data-key": "toolbar" },
      h("input.filter", { type: "search", "aria-label": label, placeholder: label, value: filter, oninput: onInput, autocomplete: "off", spellcheck: "false" }),
      h(
        "div.line",
        null,
        h("span.quiet.range", null, matching > 0 && `${count(skip + 1)}–${count(Math.min(matching, skip + PAGE_SIZE))} of ${count(matching)}`),
        matching > PAGE_SIZE && [
          h("button", { disabled: skip === 0, onclick: () => this.#change({ skip: skip - PAGE_SIZE }) }, "Previous"),
          h("button", { disabled: skip + PAGE_SIZE >= matching, onclick: () => this.#change({ skip: skip + PAGE_SIZE }) }, "Next"),
        ],
      ),
    );
  }
}

/** Renders a warning if the response has only the last known state. */
export const staleNotice = (response) => !response.current && h("p.failed", { role: "alert" }, "The metadata store is not responding. This list shows the last known state.");
