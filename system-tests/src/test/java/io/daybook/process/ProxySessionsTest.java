package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.grpc.GrpcClients;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.namespace.Daybook;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.proxy.proto.AppendResponse;
import io.daybook.proxy.proto.DataGrpc;
import io.daybook.proxy.proto.ReadRequest;
import io.daybook.proxy.proto.ReadResponse;
import io.daybook.proxy.proto.Record;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamWriter;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a proxy with a 256 MiB heap survives thousands of idle sessions, and readers that never consume. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class ProxySessionsTest {
    private static final int SESSIONS = 5_000;
    private static final int STALLED_READERS = 100;
    private static final int APPENDS = 300;

    @TempDir
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    @Test
    @Tag("benchmark")
    void idleSessionsAndStalledReadersDoNotAffectOtherClients() throws Exception {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(3);
                DaybookProcess proxy = DaybookProcess.start(
                        directory.resolve("proxy.log"),
                        List.of(
                                "proxy",
                                "start",
                                "--port",
                                "0",
                                "--metadata",
                                cluster.uri().toString()))) {
            String address = proxy.awaitReady().replaceAll(".*http=", "");
            try (ClientFactory elsewhere = ClientFactory.builder().build();
                    Daybook daybook = Daybook.connect("daybook://" + address)) {
                DataGrpc.DataStub data = GrpcClients.builder("http://" + address)
                        .factory(elsewhere)
                        .responseTimeout(Duration.ZERO)
                        .maxResponseLength(0)
                        .build(DataGrpc.DataStub.class);
                daybook.createIfMissing("s");
                StreamWriter writer = daybook.async().openWriter("s").join();
                append(writer);
                long before = append(writer);

                openSessions(data);
                for (int i = 0; i < STALLED_READERS; i++) {
                    data.readSession(ReadRequest.newBuilder().setStream("s").build(), new StalledReader());
                }
                append(writer);
                long after = append(writer);

                System.out.printf(
                        "p99 of an append of 64 KiB: %d us, and %d us beside %,d idle sessions and %d readers who never read%n",
                        before, after, SESSIONS, STALLED_READERS);
                assertThat(proxy.process().isAlive()).isTrue();
                assertThat(proxy.errors()).doesNotContain("OutOfMemory");
                writer.close().join();
            }
        }
    }

    /** Appends records sequentially, and returns the p99 latency in microseconds. */
    private static long append(StreamWriter writer) {
        List<Long> nanos = new ArrayList<>();
        for (int i = 0; i < APPENDS; i++) {
            long began = System.nanoTime();
            writer.append(LogRecord.of(new byte[64 << 10])).join();
            nanos.add(System.nanoTime() - began);
        }
        nanos.sort(null);
        return nanos.get(APPENDS * 99 / 100) / 1_000;
    }

    /** Opens append sessions that each append one record and then stay idle. */
    private static void openSessions(DataGrpc.DataStub data) throws InterruptedException {
        CountDownLatch open = new CountDownLatch(SESSIONS);
        AtomicReference<Throwable> failed = new AtomicReference<>();
        AppendRequest first = AppendRequest.newBuilder()
                .setStream("s")
                .addRecords(Record.newBuilder().setValue(com.google.protobuf.ByteString.copyFromUtf8("x")))
                .build();
        for (int i = 0; i < SESSIONS; i++) {
            data.appendSession(new StreamObserver<>() {
                        @Override
                        public void onNext(AppendResponse response) {
                            open.countDown();
                        }

                        @Override
                        public void onError(Throwable failure) {
                            failed.compareAndSet(null, failure);
                            open.countDown();
                        }

                        @Override
                        public void onCompleted() {}
                    })
                    .onNext(first);
        }
        assertThat(open.await(2, TimeUnit.MINUTES)).isTrue();
        assertThat(failed.get()).isNull();
    }

    /** A reader that opens a read session but never requests a response. */
    private static final class StalledReader implements ClientResponseObserver<ReadRequest, ReadResponse> {
        @Override
        public void beforeStart(ClientCallStreamObserver<ReadRequest> call) {
            call.disableAutoRequestWithInitial(0);
        }

        @Override
        public void onNext(ReadResponse response) {}

        @Override
        public void onError(Throwable ended) {}

        @Override
        public void onCompleted() {}
    }
}
