package io.daybook.proxy.kafka.api;

import org.apache.kafka.common.network.ListenerName;

/** The listeners of a proxy. They differ only in the addresses that their clients get for the brokers. */
public enum Listener {
    INTERNAL("kafka"),
    EXTERNAL("external");

    private final String label;

    Listener(String label) {
        this.label = label;
    }

    /** Returns the name for the context of a request. */
    public ListenerName listenerName() {
        return new ListenerName(label);
    }

    static Listener of(String name) {
        return name.equals(EXTERNAL.label) ? EXTERNAL : INTERNAL;
    }
}
