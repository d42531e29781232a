// Sends requests to the server that served the console, with the admin token if the user has entered one.

// The token is kept only until the tab is closed.
const TOKEN_KEY = "token";
const POLL_INTERVAL_MILLIS = 3000;

export const hasToken = () => sessionStorage.getItem(TOKEN_KEY) !== null;

export const setToken = (token) => sessionStorage.setItem(TOKEN_KEY, token);

export const forgetToken = () => sessionStorage.removeItem(TOKEN_KEY);

/** Returns the path of a stream in the HTTP API. The id prevents a request from reaching a later stream of that name. */
export function streamPath({ name, id }, suffix = "", parameters = {}) {
  const query = String(new URLSearchParams(id ? { id, ...parameters } : parameters));
  return `/v1/streams/${encodeURIComponent(name)}${suffix}${query && `?${query}`}`;
}

/** Returns the path of a Kafka topic in the admin API. The id is that of any of its partitions, as in streamPath(). */
export const topicPath = ({ name, id }, suffix = "") => `/api/v2/topics/${encodeURIComponent(name)}${suffix}${id ? `?id=${id}` : ""}`;

/**
 * Reads a 64-bit field of a response. The server repeats it as a string if a JavaScript number would round it. The
 * property must be the object's own, because every object inherits a "toString".
 */
export const exact = (object, field) => BigInt(object[Object.hasOwn(object, `${field}String`) ? `${field}String` : field]);

/**
 * Sends a request with an optional JSON body, and resolves to the JSON response. A failure has a message that can be
 * displayed, and the status and code of the response if there was one.
 */
export async function request(path, { method, body, signal } = {}) {
  const token = sessionStorage.getItem(TOKEN_KEY);
  const headers = { ...(token && { Authorization: `Bearer ${token}` }), ...(body && { "Content-Type": "application/json" }) };
  const response = await fetch(path, { method, signal, headers, body: body && JSON.stringify(body) }).catch((failure) => {
    if (failure.name === "AbortError") throw failure;
    throw new Error(`Cannot reach this server.${method ? " The change may or may not have been applied." : ""} The console of any other proxy shows the same cluster.`);
  });
  if (response.status === 401 && token === sessionStorage.getItem(TOKEN_KEY)) forgetToken();
  if (!response.ok) throw Object.assign(await toError(response), { tokenRejected: response.status === 401 && token !== null });
  const text = await response.text();
  return text ? JSON.parse(text) : {};
}

async function toError(response) {
  // A reverse proxy may respond with an HTML page instead of JSON.
  const body = await response.json().catch(() => ({}));
  const text = body.detail ?? `the server responded with status ${response.status}`;
  return Object.assign(new Error(text.charAt(0).toUpperCase() + text.slice(1) + (/[.!?]$/.test(text) ? "" : ".")), { status: response.status, code: body.code });
}

/**
 * Calls load(signal) now and then periodically while the tab is visible, until stop() is called. The returned object
 * has the last result in "data" and the failure of the last call in "failure"; refresh() calls load immediately.
 */
export function poll(load, changed) {
  let timer;
  let controller;
  const source = {
    data: undefined,
    failure: undefined,
    stop() {
      clearTimeout(timer);
      controller?.abort();
    },
    async refresh() {
      source.stop();
      controller = new AbortController();
      const { signal } = controller;
      const outcome = await load(signal).then((data) => ({ data, failure: undefined }), (failure) => ({ failure }));
      if (signal.aborted) return;
      Object.assign(source, outcome);
      // During an outage the last data stays visible, but not once it is deleted or the user may not see it.
      if ([401, 403, 404].includes(source.failure?.status)) source.data = undefined;
      if (source.failure?.status !== 401) schedule();
      changed();
    },
  };
  const schedule = () => (timer = setTimeout(() => (document.hidden ? schedule() : source.refresh()), POLL_INTERVAL_MILLIS));
  source.refresh();
  return source;
}
