package io.daybook.proxy.owned;

/**
 * The response to a ping.
 *
 * @param instanceId identifies the process that has responded
 * @param stalled whether one of its loops is stuck, or none of its pending appends completes
 * @param changes grows before the process appends to a stream that it has acquired, and when it learns of a change of the
 *     proxies; 0 if it is unknown
 */
public record PingResult(String instanceId, boolean stalled, long changes) {
    /** Stands for a refused connection. */
    public static final PingResult REFUSED = new PingResult("", false);

    /** Creates a response without a count of changes. */
    public PingResult(String instanceId, boolean stalled) {
        this(instanceId, stalled, 0);
    }
}
