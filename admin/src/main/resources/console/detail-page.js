// What the pages of a stream and of a topic share: their state, their tabs and most of their figures.

import { poll } from "./api.js";
import { h } from "./dom.js";
import { capitalize, count, plural, rate } from "./format.js";
import { emptyState } from "./parts.js";
import { retention } from "./streams.js";

/** The displayed stream or topic: its name, its source from poll(), and the record browser while the records tab is open. */
export class DetailPage {
  name;
  source;
  tab;
  browser;

  #browserId;

  constructor(name, load, onLoaded) {
    this.name = name;
    this.source = poll(load, onLoaded);
  }

  selectTab(tab) {
    this.#closeBrowser();
    this.tab = tab;
  }

  /** Keeps the record browser on the current id, because the stream or topic may have been deleted or created again. */
  keepBrowser(id, create) {
    if (this.#browserId !== id) this.#closeBrowser();
    this.#browserId = id;
    if (id && this.tab === "records") this.browser ??= create();
  }

  close() {
    this.source.stop();
    this.#closeBrowser();
  }

  #closeBrowser() {
    this.browser?.stop();
    this.browser = undefined;
  }

  /** Renders the links to all tabs, and the selected tab. Each property of "views" is a function that renders one. */
  tabs(noun, href, views) {
    const link = (tab) => h("a", { href: href(this.name, tab), "aria-current": tab === this.tab && "page" }, capitalize(tab));
    return [
      h("nav.tabs", { "data-key": "tabs", "aria-label": `Sections of the ${noun}` }, Object.keys(views).map(link)),
      h("div.page", { "data-key": `tab ${this.tab}` }, Object.hasOwn(views, this.tab) ? views[this.tab]() : emptyState("This section does not exist.")),
    ];
  }
}

export const commonFigures = (status, recordsPerSecond) => [
  ["Append rate", rate(recordsPerSecond), "records per second"],
  ["Largest lag", status.consumers > 0 ? count(status.lag) : "–", plural(status.consumers, "consumer")],
  ["Retention", retention(status), `replication ${status.replication}`],
];
