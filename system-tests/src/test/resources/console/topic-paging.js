// Drives a topic's browser through states that a cluster cannot produce on demand, and returns the failed checks.
// It replaces fetch and setTimeout, so it needs a page without the console.
return (async () => {
  const { TopicBrowser } = await import("/console/topic-browser.js");
  const { RecordBrowser } = await import("/console/record-browser.js");
  const failed = [];
  const check = (name, ok) => ok || failed.push(name);
  const schedule = setTimeout;
  globalThis.setTimeout = (action) => schedule(action);
  const turn = () => new Promise((resolve) => schedule(resolve));

  let partitions;
  let text = "";
  let sent = 0;
  // The offsets that compaction has left in every partition.
  let survivors;
  let requests = 0;
  globalThis.fetch = async (path) => {
    const url = new URL(path, "http://localhost");
    const [index, from, limit] = ["id", "from", "limit"].map((name) => Number(url.searchParams.get(name)));
    const { head = 0, tail, down, ledgers = [] } = partitions[index];
    requests++;
    if (!url.pathname.endsWith("/records")) return { ok: true, text: async () => JSON.stringify({ head, tail, ledgers }) };
    if (down || from < head) return { ok: false, json: async () => ({ detail: "unreadable" }) };
    const length = Math.min(limit, Math.ceil((4 << 20) / text.length));
    const offsets = survivors?.filter((offset) => offset >= from).slice(0, length) ?? Array.from({ length }, (unused, i) => from + i);
    // Many records have the same time, within a partition and across partitions.
    const records = offsets.map((offset) => ({ offset, timestamp: Math.floor(offset / 7), text }));
    sent += length;
    return { ok: true, text: async () => JSON.stringify({ records, next: offsets.length < length ? tail : offsets.at(-1) + 1, tail }) };
  };

  let browser;
  const rows = () => partitions.map(({ head, tail }, partition) => ({ partition, head, tail, stream: { name: "t", status: { id: String(partition) } } }));
  const shown = async () => {
    do await turn();
    while (browser.busy);
    return browser.records.map(({ partition, offset }) => `${partition}/${offset}`);
  };
  const open = (...tails) => {
    browser?.stop();
    partitions = tails.map((tail) => ({ tail }));
    browser = new TopicBrowser(rows(), () => {});
    return shown();
  };
  const move = (method) => {
    browser[method]();
    return shown();
  };
  const rest = async (method) => {
    const page = await move(method);
    return page.length === 0 ? [] : [...page, ...(await rest(method))];
  };
  const eachOnce = (keys, count) => keys.length === count && new Set(keys).size === count;

  let seen = await open(100, 0, 130, 90);
  partitions[2].down = true;
  seen.push(...(await move("older")), ...(await move("older")));
  check("reports an unavailable partition", browser.omitted.has(2));
  partitions[2].down = false;
  check("continues a partition that has recovered", eachOnce([...seen, ...(await rest("older"))], 320));

  await open(200, 200);
  partitions[1].head = 60;
  seen = await move("oldest");
  browser.update(rows());
  check("continues a truncated partition at its head", eachOnce([...seen, ...(await rest("newer"))], 340));

  await open(30, 30);
  for (const tail of [25, 30]) {
    partitions[1].tail = tail;
    browser.update(rows());
    check("repeats nothing after an earlier tail", (await move("newer")).length === 0);
  }

  await open(30, 30);
  partitions.push({ tail: 5 });
  browser.update(rows());
  check("finds no older records in an added partition", eachOnce(await move("older"), 10));
  check("finds the records of an added partition", eachOnce(await rest("newer"), 55));

  survivors = Array.from({ length: 300 }, (unused, i) => (i < 150 ? 5 + i : 1e9 + i * i));
  requests = 0;
  check("pages backward over holes", eachOnce([...(await open(2e9, 2e9)), ...(await rest("older"))], 600));
  check("pages forward over holes", eachOnce([...(await move("oldest")), ...(await rest("newer"))], 600));
  browser = new RecordBrowser({ name: "t", id: "0" }, "0", () => {});
  check("pages a stream forward over holes", eachOnce([...(await shown()), ...(await rest("newer"))], 300));
  check("pages a stream backward over holes", eachOnce(await rest("older"), 300));
  check("crosses long holes with few requests", requests < 1000);

  const lost = { state: "LOSS_ACCEPTED", from: 80, to: 80 + 2 ** 40 };
  partitions = [{ tail: lost.to + 70, ledgers: [lost] }];
  survivors = Array.from({ length: 150 }, (unused, i) => (i < lost.from ? i : i + 2 ** 40));
  browser = new RecordBrowser({ name: "t", id: "0" }, String(lost.to + 70), () => {});
  await shown();
  requests = 0;
  check("pages a stream backward over an accepted loss", eachOnce(await rest("older"), 150));
  check("crosses an accepted loss in one step", requests < 20);
  survivors = undefined;

  text = "x".repeat(1 << 20);
  sent = 0;
  seen = await open(100, 100);
  check("shows most of the large records that it downloads", 2 * seen.length > sent);
  sent = 0;
  browser.update(rows());
  await turn();
  await turn();
  check("downloads nothing while the topic is idle", sent === 0);
  browser.stop();
  return failed;
})();
