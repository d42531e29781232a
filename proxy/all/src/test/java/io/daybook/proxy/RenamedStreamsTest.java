package io.daybook.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.client.grpc.GrpcClients;
import io.daybook.base.exec.Futures;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.proto.DataGrpc;
import io.daybook.proxy.proto.ReadRequest;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.wire.Failures;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Tests that open writers, readers and handles stay with their stream when it is renamed and a new stream takes the old
 * name.
 */
class RenamedStreamsTest {
    private static RunningProxies proxies;
    private static String url;
    private static Daybook daybook;
    private static Namespace namespace;

    @BeforeAll
    static void start() {
        proxies = new RunningProxies();
        url = proxies.start(ProxyConfig.DEFAULT);
        daybook = Daybook.connect(uri(url));
        namespace = daybook.async();
    }

    @AfterAll
    static void stop() throws Exception {
        daybook.close();
        proxies.close();
    }

    private static String uri(String... urls) {
        return "daybook://" + String.join(",", urls).replace("http://", "");
    }

    private static void append(StreamWriter writer, String text) {
        writer.append(LogRecord.of(text)).join();
    }

    private static List<String> texts(String stream) {
        List<String> texts = new ArrayList<>();
        try (LogReader reader = daybook.openReader(stream)) {
            reader.toTail().forEach(record -> texts.add(record.text()));
        }
        return texts;
    }

    /**
     * Renames the stream {@code name} to {@code next}, and creates a new stream called {@code name} with the record
     * "other".
     */
    private static void rename(String name, String next) {
        daybook.rename(name, next);
        daybook.createIfMissing(name);
        StreamWriter other = namespace.openWriter(name).join();
        append(other, "other");
        other.close().join();
    }

    @Test
    void continuesWritingAfterRename() {
        daybook.createIfMissing("written");
        StreamWriter writer = namespace.openWriter("written").join();
        append(writer, "a");
        rename("written", "written-2");

        append(writer, "b");
        assertThat(writer.barrier().join()).isEqualTo(2);
        assertThat(writer.fence(3).join()).isEqualTo(2);
        writer.append(List.of(LogRecord.of("c")), AppendOptions.DEFAULT.withFence(3))
                .join();

        assertThat(texts("written-2")).containsExactly("a", "b", "c");
        assertThat(texts("written")).containsExactly("other");
    }

    @Test
    void followsRenameWhenFirstWriterCallIsNotAnAppend() {
        daybook.createIfMissing("asked");
        StreamWriter writer = namespace.openWriter("asked").join();
        append(writer, "a");
        rename("asked", "asked-2");

        assertThat(writer.barrier().join()).isEqualTo(1);
        assertThat(writer.lastSequence(1).join()).isEqualTo(-1);
        writer.seal().join();
        assertThat(daybook.describe("asked-2").sealed()).isTrue();
        assertThat(daybook.describe("asked").sealed()).isFalse();
    }

    @Test
    void reconnectsReaderToRenamedStreamAfterProxyStops() {
        String ending = proxies.start(ProxyConfig.DEFAULT);
        daybook.createIfMissing("followed");
        StreamWriter writer = namespace.openWriter("followed").join();
        append(writer, "a");
        try (Daybook both = Daybook.connect(uri(ending, url))) {
            StreamReader reader =
                    both.async().openReader("followed", StartPosition.head()).join();
            assertThat(reader.next().join().records().get(0).text()).isEqualTo("a");
            rename("followed", "followed-2");
            proxies.stop(ending);
            append(writer, "b");

            assertThat(reader.next().join().records().get(0).text()).isEqualTo("b");
        }
    }

    @Test
    void keepsHandleBoundToRenamedStream() {
        daybook.createIfMissing("found");
        LogStream stream = namespace.open("found").join();
        append(stream.openWriter(WriterOptions.DEFAULT).join(), "a");
        rename("found", "found-2");

        append(stream.openWriter(WriterOptions.DEFAULT).join(), "b");
        assertThat(stream.tail().join()).isEqualTo(2);
        assertThat(stream.describe().join().name()).isEqualTo("found-2");
        StreamReader reader = stream.openReader(StartPosition.head()).join();
        assertThat(reader.next().join().records().get(0).text()).isEqualTo("a");
        StreamCursor cursor = stream.openCursor("c", CursorOptions.DEFAULT).join();
        cursor.commit(1).join();
        cursor.release().join();
        assertThat(namespace.cursors("found-2").join())
                .extracting(CursorInfo::offset)
                .containsExactly(1L);
        assertThat(namespace.cursors("found").join()).isEmpty();
    }

    @Test
    void distinguishesDeletedStreamFromNewStreamWithSameName() {
        daybook.createIfMissing("gone");
        LogStream stream = namespace.open("gone").join();
        daybook.delete("gone");
        daybook.createIfMissing("gone");

        for (Runnable use : List.<Runnable>of(
                () -> stream.describe().join(),
                () -> stream.openWriter(WriterOptions.DEFAULT).join(),
                () -> stream.openReader(StartPosition.head()).join(),
                () -> stream.openCursor("c", CursorOptions.DEFAULT).join())) {
            assertThatThrownBy(use::run).extracting(Futures::cause).isInstanceOf(StreamException.Deleted.class);
        }
    }

    @Test
    void reportsNewNameToPlainGrpcClient() {
        daybook.createIfMissing("told");
        long id = daybook.describe("told").id().value();
        rename("told", "told-2");
        DataGrpc.DataBlockingStub data = GrpcClients.newClient(url, DataGrpc.DataBlockingStub.class);
        ReadRequest request =
                ReadRequest.newBuilder().setStream("told").setId(id).build();

        assertThatThrownBy(() -> data.read(request))
                .satisfies(failure -> assertThat(Failures.newName(failure)).isEqualTo("told-2"))
                .satisfies(failure -> assertThat(Failures.from(failure)).isInstanceOf(StreamException.Deleted.class));
        assertThat(data.read(request.toBuilder().setStream("told-2").build()).getRecordsCount())
                .isZero();
        assertThat(data.read(request.toBuilder().setId(0).build()).getRecordsCount())
                .isEqualTo(1);
    }
}
