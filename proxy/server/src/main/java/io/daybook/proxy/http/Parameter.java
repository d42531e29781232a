package io.daybook.proxy.http;

/** The query parameters of the HTTP API. {@link Route} lists the parameters that each request accepts. */
public enum Parameter {
    ID("id"),
    PREFIX("prefix"),
    AFTER("after"),
    LIMIT("limit"),
    FROM("from"),
    SINCE("since"),
    LAST("last"),
    CURSOR("cursor"),
    FROM_TXID("fromTxid"),
    FROM_EVENT_TIME("fromEventTime"),
    WAIT("wait"),
    MIN_OFFSET("minOffset"),
    SKIP("skip"),
    LAST_EVENT_ID("lastEventId"),
    TICKET("ticket"),
    EXPECTED_OFFSET("expectedOffset"),
    FENCE("fence"),
    PRODUCER("producer"),
    EPOCH("epoch"),
    SEQUENCE("sequence"),
    KEY("key"),
    TXID("txid"),
    LEADER("leader"),
    TERM("term"),
    LEASE("lease");

    private final String queryName;

    Parameter(String queryName) {
        this.queryName = queryName;
    }

    /** Returns the name in a query string, which is case-sensitive. */
    public String queryName() {
        return queryName;
    }
}
