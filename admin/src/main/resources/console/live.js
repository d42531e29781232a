// Receives the cluster's state as server-sent events. Each event carries one part of the state.

const PARTS = ["overview", "bookies", "repair", "operations", "nodes"];
const RECONNECT_DELAY_MILLIS = 3000;
// The server sends an overview event every second.
const IDLE_TIMEOUT_MILLIS = 10000;

/** The latest parts by name, each undefined until it arrives. The flag "connected" is false during an outage. */
export const state = { connected: true };

let source;
// Reconnects when it fires. Each event postpones it.
let reconnectTimer;

/**
 * Subscribes to the events while the page is visible, and calls changed() after each event. A browser opens at most six
 * connections to a server, so hidden tabs that kept theirs would block the requests of the visible tab.
 */
export function follow(changed) {
  document.addEventListener("visibilitychange", () => reconnect(changed));
  reconnect(changed);
}

function reconnect(changed) {
  source?.close();
  clearTimeout(reconnectTimer);
  if (document.hidden) return;
  const markDisconnected = () => {
    state.connected = false;
    changed();
  };
  const reconnectAfter = (millis) => {
    clearTimeout(reconnectTimer);
    reconnectTimer = setTimeout(() => {
      markDisconnected();
      reconnect(changed);
    }, millis);
  };
  source = new EventSource("/api/v2/events");
  // A server that loses power or its network does not close the connection, so only a timeout detects that.
  reconnectAfter(IDLE_TIMEOUT_MILLIS);
  for (const part of PARTS) {
    source.addEventListener(part, (event) => {
      reconnectAfter(IDLE_TIMEOUT_MILLIS);
      state[part] = JSON.parse(event.data);
      state.connected = true;
      changed();
    });
  }
  source.addEventListener("error", () => {
    markDisconnected();
    // The browser reconnects automatically unless the source is closed.
    if (source.readyState === EventSource.CLOSED) reconnectAfter(RECONNECT_DELAY_MILLIS);
  });
}
