package io.daybook.stream;

/**
 * The process that owns a stream, and is therefore the only one that may append to it.
 *
 * @param instanceId 32 hexadecimal digits that identify the process; they change when the process restarts
 * @param address the URL of a proxy, or a name by which an operator can recognize another kind of process
 * @param sinceMillis when the process became the owner, in milliseconds since the epoch on its own clock
 */
public record StreamOwner(String instanceId, String address, long sinceMillis) {

    @Override
    public String toString() {
        return address + " (" + instanceId + ")";
    }
}
