package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.namespace.Daybook;
import io.daybook.stream.StreamException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

/** Tests what an application sees of a connection attempt that fails or is cancelled. */
class ConnectFailuresTest {
    @Test
    void aWrongRootIsReportedWithoutPrefixesThatRepeatTheUri() {
        String uri = ClientKind.DIRECT.uri() + "-missing";

        assertThatThrownBy(() -> Daybook.connect(uri))
                .isInstanceOf(StreamException.Unavailable.class)
                .hasMessageStartingWith("there is no cluster at " + uri);
    }

    @Test
    void cancellingAConnectionToAProxyLogsNoError() {
        String uri = ClientKind.PROXY.uri();
        Logger grpc = Logger.getLogger("io.grpc.internal.ManagedChannelImpl");
        List<String> errors = new CopyOnWriteArrayList<>();
        grpc.setFilter(record -> !record.getLevel().equals(Level.SEVERE) || errors.add(record.getMessage()));
        try {
            for (int i = 0; i < 50; i++) {
                Daybook.connectAsync(uri).cancel(true);
            }
        } finally {
            grpc.setFilter(null);
        }
        assertThat(errors).isEmpty();
    }
}
