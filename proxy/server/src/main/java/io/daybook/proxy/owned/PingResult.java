package io.daybook.proxy.owned;

/**
 * The response to a ping.
 *
 * @param instanceId identifies the process that has responded
 * @param stalled whether one of its loops is stuck, or none of its pending appends completes
 */
public record PingResult(String instanceId, boolean stalled) {
    /** Stands for a refused connection. */
    public static final PingResult REFUSED = new PingResult("", false);
}
