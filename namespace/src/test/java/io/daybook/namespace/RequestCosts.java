package io.daybook.namespace;

import io.daybook.base.exec.Awaiting;
import java.util.function.LongSupplier;

/**
 * Counts the metadata operations of requests. Background work can only add to a count, so a request is repeated until a
 * count is within its limit.
 */
public final class RequestCosts {

    /** The metric that counts the metadata operations of a process. */
    public static final String METRIC = "daybook.metadata.seconds";

    /** Operations that a request leaves running fall into the next request of the sample. */
    public static final int REQUESTS_PER_SAMPLE = 4;

    private final LongSupplier operations;
    private int number;

    /** A request. Its argument is a number that no other request of this object has had. */
    public interface Request {
        void send(int number) throws Exception;
    }

    public RequestCosts(LongSupplier operations) {
        this.operations = operations;
    }

    public void assertFree(String name, Request request) throws Exception {
        assertAtMost(0, name, request);
    }

    public void assertAtMost(int limit, String name, Request request) throws Exception {
        assertAtMost(limit, name, unused -> {}, request);
    }

    /** @param preparation runs before each request, with the same number, and is not counted */
    public void assertAtMost(int limit, String name, Request preparation, Request request) throws Exception {
        Awaiting.value(
                "%s costs at most %d metadata operations".formatted(name, limit),
                () -> (double) sample(preparation, request) / REQUESTS_PER_SAMPLE,
                cost -> cost <= limit);
    }

    private long sample(Request preparation, Request request) throws Exception {
        for (int i = 0; i < REQUESTS_PER_SAMPLE; i++) {
            preparation.send(number + i);
        }
        long before = operations.getAsLong();
        for (int i = 0; i < REQUESTS_PER_SAMPLE; i++) {
            request.send(number++);
        }
        return operations.getAsLong() - before;
    }
}
