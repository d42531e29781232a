package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.linecorp.armeria.client.grpc.GrpcClients;
import io.daybook.proxy.proto.AdminGrpc;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.proxy.proto.CreateRequest;
import io.daybook.proxy.proto.DataGrpc;
import io.daybook.proxy.proto.Failure;
import io.daybook.proxy.proto.Position;
import io.daybook.proxy.proto.Producer;
import io.daybook.proxy.proto.ReadRequest;
import io.daybook.proxy.proto.Record;
import io.daybook.proxy.proto.StreamRequest;
import io.daybook.proxy.proto.TruncateRequest;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The core of the contract for applications without a Java client: plain HTTP, and gRPC stubs from the .proto file. */
class WireContractTest {
    private static final String URL = ClientKind.proxyUrl();

    /** Each call returns {@code ok} or the code of its failure. */
    private interface Client {
        String create(String stream) throws Exception;

        /** Returns the first offset or the code of the failure. */
        String append(String stream, List<String> texts, long expectedOffset, long sequence) throws Exception;

        List<String> read(String stream, long from) throws Exception;

        String truncate(String stream, long before) throws Exception;

        String seal(String stream) throws Exception;

        String delete(String stream) throws Exception;
    }

    private static final class OverHttp implements Client {
        private final HttpClient http = HttpClient.newHttpClient();

        private HttpResponse<String> send(String method, String target, String json) throws Exception {
            return http.send(
                    HttpRequest.newBuilder(URI.create(URL + "/v1/streams/" + target))
                            .header("Content-Type", "application/json")
                            .method(method, BodyPublishers.ofString(json))
                            .build(),
                    BodyHandlers.ofString());
        }

        private static String path(String stream) {
            return URLEncoder.encode(stream, StandardCharsets.UTF_8);
        }

        private static String outcome(HttpResponse<String> response) {
            return response.statusCode() < 300
                    ? "ok"
                    : find("\"code\":\"([A-Z_]+)\"", response.body()).get(0);
        }

        private static List<String> find(String pattern, String text) {
            List<String> found = new ArrayList<>();
            Matcher each = Pattern.compile(pattern).matcher(text);
            while (each.find()) {
                found.add(each.group(1));
            }
            return found;
        }

        @Override
        public String create(String stream) throws Exception {
            return outcome(send("PUT", path(stream), ""));
        }

        @Override
        public String append(String stream, List<String> texts, long expectedOffset, long sequence) throws Exception {
            StringBuilder json = new StringBuilder("{\"records\":[");
            for (String text : texts) {
                json.append(json.length() > 12 ? "," : "")
                        .append("{\"text\":\"")
                        .append(text)
                        .append("\"}");
            }
            json.append("]");
            json.append(expectedOffset < 0 ? "" : ",\"expectedOffset\":" + expectedOffset);
            json.append(sequence < 0 ? "" : ",\"producer\":{\"id\":\"me\",\"sequence\":" + sequence + "}");
            HttpResponse<String> response = send("POST", path(stream) + "/records", json + "}");
            String outcome = outcome(response);
            return outcome.equals("ok")
                    ? find("\"firstOffset\":([0-9]+)", response.body()).get(0)
                    : outcome;
        }

        @Override
        public List<String> read(String stream, long from) throws Exception {
            HttpResponse<String> response = send("GET", path(stream) + "/records?from=" + from, "");
            String outcome = outcome(response);
            return outcome.equals("ok") ? find("\"text\":\"([^\"]*)\"", response.body()) : List.of(outcome);
        }

        @Override
        public String truncate(String stream, long before) throws Exception {
            return outcome(send("POST", path(stream) + ":truncate", "{\"before\":" + before + "}"));
        }

        @Override
        public String seal(String stream) throws Exception {
            return outcome(send("POST", path(stream) + ":seal", ""));
        }

        @Override
        public String delete(String stream) throws Exception {
            return outcome(send("DELETE", path(stream), ""));
        }
    }

    private static final class OverGrpc implements Client {
        private static final Metadata.Key<Failure> FAILURE =
                Metadata.Key.of("daybook-failure-bin", ProtoUtils.metadataMarshaller(Failure.getDefaultInstance()));
        private final DataGrpc.DataBlockingStub data = GrpcClients.newClient(URL, DataGrpc.DataBlockingStub.class);
        private final AdminGrpc.AdminBlockingStub admin = GrpcClients.newClient(URL, AdminGrpc.AdminBlockingStub.class);

        private static String outcome(Runnable call) {
            try {
                call.run();
                return "ok";
            } catch (StatusRuntimeException refused) {
                return refused.getTrailers().get(FAILURE).getCode();
            }
        }

        private static StreamRequest named(String stream) {
            return StreamRequest.newBuilder().setStream(stream).build();
        }

        @Override
        public String create(String stream) {
            return outcome(() ->
                    admin.create(CreateRequest.newBuilder().setStream(stream).build()));
        }

        @Override
        public String append(String stream, List<String> texts, long expectedOffset, long sequence) {
            AppendRequest.Builder request = AppendRequest.newBuilder().setStream(stream);
            texts.forEach(text -> request.addRecords(Record.newBuilder().setValue(ByteString.copyFromUtf8(text))));
            if (expectedOffset >= 0) {
                request.setExpectedOffset(expectedOffset);
            }
            if (sequence >= 0) {
                request.setProducer(Producer.newBuilder().setName("me").setSequence(sequence));
            }
            long[] first = {-1};
            String outcome =
                    outcome(() -> first[0] = data.append(request.build()).getFirstOffset());
            return outcome.equals("ok") ? Long.toString(first[0]) : outcome;
        }

        @Override
        public List<String> read(String stream, long from) {
            List<String> texts = new ArrayList<>();
            String outcome = outcome(() -> data.read(ReadRequest.newBuilder()
                            .setStream(stream)
                            .setFrom(Position.newBuilder().setOffset(from))
                            .build())
                    .getRecordsList()
                    .forEach(record -> texts.add(record.getValue().toStringUtf8())));
            return outcome.equals("ok") ? texts : List.of(outcome);
        }

        @Override
        public String truncate(String stream, long before) {
            return outcome(() -> admin.truncate(TruncateRequest.newBuilder()
                    .setStream(stream)
                    .setBefore(Position.newBuilder().setOffset(before))
                    .build()));
        }

        @Override
        public String seal(String stream) {
            return outcome(() -> admin.seal(named(stream)));
        }

        @Override
        public String delete(String stream) {
            return outcome(() -> admin.delete(named(stream)));
        }
    }

    static Stream<Client> clients() {
        return Stream.of(new OverHttp(), new OverGrpc());
    }

    @ParameterizedTest
    @MethodSource("clients")
    void keepsTheContract(Client client) throws Exception {
        String stream = "conformance/" + client.getClass().getSimpleName();
        assertThat(client.append(stream, List.of("x"), -1, -1)).isEqualTo("NOT_FOUND");
        assertThat(client.create(stream)).isEqualTo("ok");
        assertThat(client.create(stream)).isEqualTo("ALREADY_EXISTS");
        assertThat(client.append(stream, List.of(), -1, -1)).isEqualTo("INVALID");

        assertThat(client.append(stream, List.of("a", "b"), -1, -1)).isEqualTo("0");
        assertThat(client.append(stream, List.of("c"), 2, 0)).isEqualTo("2");
        assertThat(client.append(stream, List.of("c"), 2, 0)).as("again").isEqualTo("2");
        assertThat(client.append(stream, List.of("d"), 2, 1)).isEqualTo("CONDITION_FAILED");
        assertThat(client.append(stream, List.of("d"), -1, 7)).isEqualTo("SEQUENCE_GAP");
        assertThat(client.read(stream, 0)).containsExactly("a", "b", "c");
        assertThat(client.read(stream, 2)).containsExactly("c");
        assertThat(client.read(stream, 9)).containsExactly("OFFSET_BEYOND_TAIL");

        assertThat(client.truncate(stream, 9)).isEqualTo("OFFSET_BEYOND_TAIL");
        assertThat(client.truncate(stream, 1)).isEqualTo("ok");
        assertThat(client.read(stream, 0)).containsExactly("OFFSET_TRUNCATED");
        assertThat(client.seal(stream)).isEqualTo("ok");
        assertThat(client.append(stream, List.of("e"), -1, -1)).isEqualTo("SEALED");
        assertThat(client.read(stream, 1)).containsExactly("b", "c");
        assertThat(client.delete(stream)).isEqualTo("ok");
        assertThat(client.delete(stream)).isEqualTo("NOT_FOUND");
    }
}
