package io.daybook.process;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Awaiting;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.stream.Codec;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamConfig;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Compacts a stream while clients and a proxy of commit 007ed675, which has no compaction, are reading it. */
@Tag("interop")
final class CompactionUpgradeTest {
    private static final Path READERS = Path.of("src/test/resources/io/daybook/process/EarlierReaders.java");

    // The stream is much larger than the read-ahead, so that open readers reach compacted segments.
    private static final int RECORDS = 192;
    private static final int VALUE_BYTES = 256 * 1024;

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void earlierClientsRefuseACompactedStream(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
            throws Exception {
        Path earlier = EarlierRelease.jars("007ed675");
        try (var bookies = EmbeddedBookies.start(3);
                var proxy = ProxyProcess.start(ProxyProcess.Config.of(bookies.uri(), ProxyConfig.DEFAULT));
                var daybook = Daybook.connect(bookies.uri().toString());
                var earlierProxy = DaybookProcess.startRelease(
                        earlier,
                        directory.resolve("proxy.log"),
                        List.of(
                                "proxy",
                                "start",
                                "--port",
                                "0",
                                "--metadata",
                                bookies.uri().toString()))) {
            write(daybook);
            String earlierAddress = earlierProxy.awaitReady().replaceAll(".*http=(\\S+).*", "$1");
            List<String> uris =
                    List.of(bookies.uri().toString(), "daybook://" + proxy.address(), "daybook://" + earlierAddress);
            try (var readers = DaybookProcess.startSource(earlier, READERS, directory.resolve("readers.log"), uris)) {
                readers.awaitReady();
                daybook.configure("table", config -> config.withCompaction(CompactionPolicy.ON));
                Awaiting.until(
                        "the stream is compacted",
                        () -> requireNonNull(daybook.describe("table").compaction())
                                        .cleanOffset()
                                == RECORDS);
                readers.type("continue");

                assertThat(readers.output().lines())
                        .hasSize(4 * uris.size())
                        .allMatch(line -> line.contains("StreamException$Unsupported"));
            }

            // The command line accepts holes, which the earlier proxy does not know.
            try (var read = DaybookProcess.start(
                    directory.resolve("read.log"), List.of("stream", "read", "plain", "--proxy", earlierAddress))) {
                assertThat(read.output()).as(read.errors()).isEqualTo("unaffected\n");
            }
        }
    }

    private static void write(Daybook daybook) {
        daybook.create("table", StreamConfig.DEFAULT.withCodec(Codec.NONE).withSegmentSizeMax(DataSize.mebibytes(4)));
        try (LogWriter writer = daybook.openWriter("table")) {
            for (int offset = 0; offset < RECORDS; offset++) {
                // Every tenth record has a key of its own, and survives.
                byte[] key = {(byte) (offset % 10 == 0 ? offset : 1)};
                writer.append(LogRecord.of(
                                ByteBuffer.allocate(VALUE_BYTES).putLong(offset).array())
                        .withKey(key));
            }
        }
        daybook.create("plain");
        try (LogWriter writer = daybook.openWriter("plain")) {
            writer.append("unaffected");
        }
    }
}
