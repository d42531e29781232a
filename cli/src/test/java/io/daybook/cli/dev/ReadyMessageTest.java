package io.daybook.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.cli.output.JsonOutput;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ReadyMessageTest {
    private static final long PID = ProcessHandle.current().pid();

    @Test
    void omitsProxyAddressFromJsonWithoutProxy() {
        assertThat(JsonOutput.toBytes(new ReadyMessage("zk", "h:1", "h:3", List.of("h:2"))))
                .asString()
                .isEqualTo(
                        "{\"ready\":true,\"metadata\":\"zk\",\"http\":\"h:1\",\"kafka\":\"h:3\",\"bookies\":[\"h:2\"],\"pid\":%d}",
                        PID);
        assertThat(JsonOutput.toBytes(new ReadyMessage("zk", null, null, List.of())))
                .asString()
                .isEqualTo("{\"ready\":true,\"metadata\":\"zk\",\"bookies\":[],\"pid\":%d}", PID);
    }
}
