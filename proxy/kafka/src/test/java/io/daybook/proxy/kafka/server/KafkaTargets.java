package io.daybook.proxy.kafka.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.Secret;
import io.daybook.base.time.SystemClock;
import io.daybook.base.tls.PeerName;
import io.daybook.fuzz.Target;
import io.daybook.fuzz.Targets;
import io.daybook.namespace.access.AccessStore;
import io.daybook.namespace.access.ScramKeys.Hash;
import io.daybook.namespace.access.User;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.proxy.access.AccessConfig;
import io.daybook.proxy.access.Authenticator;
import io.daybook.proxy.kafka.security.Passwords;
import io.daybook.proxy.kafka.security.Scram;
import io.daybook.proxy.kafka.security.ScramExchange;
import io.daybook.proxy.token.SignedToken;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.stream.StreamException;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/** The fuzz targets for everything that the Kafka port parses before a client has authenticated. */
public final class KafkaTargets implements Targets {
    private static final String SCRAM_FIRST = "n,a=alice,n=alice,r=nonce,extension=value";
    private static final String SCRAM_FINAL = "c=biws,r=NONCE,p=" + "A".repeat(43) + "=";
    private static final String TOKEN = SecuredPort.token("alice", SecuredPort.HOUR);

    /** A request is parsed before its client is refused, so the port offers all of Kafka's APIs here. */
    private static final Map<ApiKeys, Integer> ALL_APIS = Arrays.stream(ApiKeys.values())
            .filter(ApiKeys::hasValidVersion)
            .collect(Collectors.toMap(key -> key, key -> (int) key.latestVersion()));

    private static final Authenticator AUTHENTICATOR = startAuthenticator();

    private static Authenticator startAuthenticator() {
        SimWorld world = new SimWorld(1);
        SimNode node = world.node("proxy");
        AccessStore store =
                new AccessStore(node.metaStore(), NamespaceLayout.of("/daybook", "default"), node.loop("main"));
        world.await(store.changeUsers(Map.of(
                "alice",
                user -> new User(
                        "alice",
                        1,
                        List.of(Scram.derive(
                                Hash.SHA_256, Secret.of(UUID.randomUUID().toString()), 1))))));
        Authenticator authenticator = new Authenticator(AccessConfig.NONE, true, SystemClock.INSTANCE);
        world.await(authenticator.start(store));
        // It keeps the users and keys that it has read, but needs no thread.
        authenticator.close();
        return authenticator;
    }

    @Override
    public List<Target> all() {
        return List.of(
                Target.of("kafka-unauthenticated", KafkaTargets::connection, connections())
                        // Checking a password allocates for each iteration, but retains nothing.
                        .allocatingUpTo(8 << 20),
                Target.of(
                        "scram",
                        KafkaTargets::scram,
                        texts(
                                SCRAM_FIRST + "\n" + SCRAM_FINAL,
                                SCRAM_FIRST + "\n" + SCRAM_FINAL.replace("NONCE", "nonceNONCE"),
                                "n,,n=" + "a=2C".repeat(250) + ",r=x\n",
                                "n,,n=" + "a".repeat(1_000))),
                Target.of(
                        "token",
                        input -> SignedToken.parse(Secret.of(new String(input, UTF_8))),
                        StreamException.Unauthenticated.class,
                        texts(TOKEN)),
                Target.of(
                        "certificate-subject",
                        input -> PeerName.identityOfSubject(new X500Principal(input).getName()),
                        IllegalArgumentException.class,
                        Stream.of("CN=alice,CN=Users,DC=corp", "UID=7+CN=Zo\u00eb,OU=a,O=b,C=US", "O=mesh")
                                .map(name -> new X500Principal(name).getEncoded())
                                .toList()));
    }

    private static List<byte[]> texts(String... texts) {
        return Stream.of(texts).map(text -> text.getBytes(UTF_8)).toList();
    }

    private static List<byte[]> connections() {
        CreateAclsRequestData acls = new CreateAclsRequestData();
        acls.creations().add(new CreateAclsRequestData.AclCreation().setPrincipal("User:alice"));
        ApiVersionsRequestData versions =
                new ApiVersionsRequestData().setClientSoftwareName("client").setClientSoftwareVersion("1");
        List<byte[]> inputs = new ArrayList<>(List.of(
                joined(RawRequests.frame(versions, 3, 0), RawRequests.metadata(1)),
                RawRequests.produce(0, new byte[80]),
                joined(RawRequests.handshake("PLAIN"), RawRequests.authenticate("alice\0alice\0guess")),
                RawRequests.frame(acls, 3, 0)));
        Map<String, List<String>> logins = Map.of(
                "PLAIN", List.of("\0alice\0" + TOKEN),
                "OAUTHBEARER", List.of("n,,\1auth=Bearer " + TOKEN + "\1\1"),
                "SCRAM-SHA-256", List.of(SCRAM_FIRST, SCRAM_FINAL));
        for (String mechanism : logins.keySet().stream().sorted().toList()) {
            byte[] framed = RawRequests.handshake(mechanism);
            byte[] bare = RawRequests.handshakeForBareToken(mechanism);
            for (String message : logins.get(mechanism)) {
                framed = joined(framed, RawRequests.authenticate(message));
                bare = joined(bare, RawRequests.bareToken(message));
            }
            inputs.add(joined(framed, RawRequests.metadata(1)));
            inputs.add(joined(bare, RawRequests.metadata(1)));
        }
        return inputs;
    }

    private static byte[] joined(byte[] first, byte[] second) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.writeBytes(first);
        bytes.writeBytes(second);
        return bytes.toByteArray();
    }

    /** No input has a valid credential, so none may reach a handler or cause an unexpected failure. */
    private static void connection(byte[] input) {
        try (EmbeddedConnections port = new EmbeddedConnections(AUTHENTICATOR, SecurityProtocol.SASL_SSL, ALL_APIS)) {
            EmbeddedChannel client = port.connect();
            EmbeddedConnections.send(client, input);
            port.runTasks();
            client.finishAndReleaseAll();

            assertThat(port.calls).isEmpty();
            assertThat(port.metric("daybook.proxy.kafka.disconnects", "reason", "failed"))
                    .isZero();
            assertThat(port.requests.used()).isZero();
        }
    }

    /** The input has the client's two messages on separate lines. {@code NONCE} stands for the server's nonce. */
    private static void scram(byte[] input) {
        String[] messages = new String(input, ISO_8859_1).split("\n", 2);
        ScramExchange exchange = new Passwords(
                        AUTHENTICATOR::users, AUTHENTICATOR::seed, Runnable::run, SystemClock.INSTANCE)
                .startScram(Hash.SHA_256, "client");
        if (exchange.evaluate(messages[0].getBytes(ISO_8859_1)) instanceof ScramExchange.Step.Challenge challenge
                && messages.length > 1) {
            String nonce = new String(challenge.message(), ISO_8859_1).split(",", -1)[0].substring(2);
            assertThat(exchange.evaluate(messages[1].replace("NONCE", nonce).getBytes(ISO_8859_1)))
                    .isInstanceOf(ScramExchange.Step.Rejected.class);
        }
    }
}
