package io.daybook.relay;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import org.jspecify.annotations.Nullable;

/**
 * A relayed connection: the channel from a client, paired with the relay's channel to the bookie. Confined to the
 * relay's event loop.
 */
final class RelayedConnection {
    private final BookieRelay relay;
    private final Channel client;
    private final FrameReader reader = new FrameReader();
    private final RelayLane requests;
    private @Nullable Channel bookie;
    private @Nullable RelayLane responses;
    private boolean frozen;

    RelayedConnection(BookieRelay relay, Channel client) {
        this.relay = relay;
        this.client = client;
        this.requests = new RelayLane(relay, this, Direction.TO_BOOKIE, client);
        client.pipeline().addLast(requests);
    }

    FrameReader reader() {
        return reader;
    }

    /** Starts forwarding, once the channel to the bookie is connected. */
    void open(Channel toBookie) {
        bookie = toBookie;
        RelayLane responseLane = new RelayLane(relay, this, Direction.TO_CLIENT, toBookie);
        responses = responseLane;
        toBookie.pipeline().addLast(responseLane);
        if (!client.isActive()) {
            toBookie.close();
            return;
        }
        requests.open(toBookie);
        responseLane.open(client);
    }

    /**
     * Called when one peer has closed its channel. Frames can no longer be delivered to that peer. {@code direction} is
     * the direction in which that peer was sending.
     */
    void onClosed(Direction direction) {
        if (direction == Direction.TO_BOOKIE) {
            if (responses != null) {
                responses.onReceiverClosed();
            }
        } else {
            requests.onReceiverClosed();
        }
        if (!client.isActive() && (bookie == null || !bookie.isActive())) {
            requests.release();
            relay.remove(this);
        }
    }

    /** Silently discards all further traffic on this connection. */
    void freeze() {
        frozen = true;
    }

    boolean frozen() {
        return frozen;
    }

    void resumeReading() {
        requests.resumeReading();
        if (responses != null) {
            responses.resumeReading();
        }
    }

    void sendQueuedNow() {
        requests.sendQueuedNow();
        if (responses != null) {
            responses.sendQueuedNow();
        }
    }

    void close() {
        client.close();
        if (bookie != null) {
            bookie.close();
        }
    }

    /** Aborts the connection: both peers receive a TCP reset. */
    void reset() {
        resetOnClose(client);
        if (bookie != null) {
            resetOnClose(bookie);
        }
        close();
    }

    private static void resetOnClose(Channel channel) {
        if (channel.isActive()) {
            channel.config().setOption(ChannelOption.SO_LINGER, 0);
        }
    }
}
