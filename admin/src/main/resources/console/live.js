// Receives the cluster's state as server-sent events. Each event carries one part of the state.

const PARTS = ["overview", "bookies", "repair", "operations"];
const RECONNECT_DELAY_MILLIS = 3000;
// The server sends an overview event every second.
const IDLE_TIMEOUT_MILLIS = 10000;

/** The latest parts by name, each undefined until it arrives. The flag "connected" is false during an outage. */
export const state = { connected: true };

/** Subscribes to the events for as long as the page is open, and calls changed() after each event. */
export function follow(changed) {
  const source = new EventSource("/api/v2/events");
  let idleTimer;
  const reconnect = () => {
    source.close();
    follow(changed);
  };
  const markDisconnected = () => {
    state.connected = false;
    changed();
  };
  const resetIdleTimer = () => {
    clearTimeout(idleTimer);
    // A server that loses power or its network does not close the connection, so only a timeout detects that.
    idleTimer = setTimeout(() => {
      markDisconnected();
      reconnect();
    }, IDLE_TIMEOUT_MILLIS);
  };
  resetIdleTimer();
  for (const part of PARTS) {
    source.addEventListener(part, (event) => {
      resetIdleTimer();
      state[part] = JSON.parse(event.data);
      state.connected = true;
      changed();
    });
  }
  source.addEventListener("error", () => {
    markDisconnected();
    // The browser reconnects automatically unless the source is closed.
    if (source.readyState !== EventSource.CLOSED) return;
    clearTimeout(idleTimer);
    setTimeout(reconnect, RECONNECT_DELAY_MILLIS);
  });
}
