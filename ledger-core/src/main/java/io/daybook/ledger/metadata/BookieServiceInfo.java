package io.daybook.ledger.metadata;

import com.google.protobuf.InvalidProtocolBufferException;
import io.daybook.base.seam.HostPort;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.proto.ServiceInfoRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The content of a bookie's registration node: its endpoints and properties. The format is described in
 * docs/internals/formats/metadata.md.
 *
 * @param endpoints the endpoints in the order in which they were published
 * @param properties the properties by key; Daybook's keys start with {@code daybook.}
 */
public record BookieServiceInfo(List<Endpoint> endpoints, SortedMap<String, String> properties) {

    /** The protocol of the endpoint that ledger clients use. */
    public static final String BOOKIE_PROTOCOL = "bookie-rpc";

    /** The property that lists the bookie's extensions to BookKeeper, separated by commas. */
    public static final String FEATURES = "daybook.features";

    /** The id of the admin endpoint, which is the same as in BookKeeper. */
    private static final String ADMIN_ENDPOINT_ID = "httpserver";

    /** The feature of a bookie that writes a fence to disk before it responds to the fencing request (R24). */
    public static final String DURABLE_FENCE = "durable-fence";

    /** The feature of a bookie that accepts several adds in one request. */
    public static final String GROUP_ADD = "group-add";

    /** The feature of a bookie that serves batch reads with a stride, as striped ledgers need. */
    public static final String STRIPED_BATCH_READ = "striped-batch-read";

    /** The feature of a bookie that can return the list of a ledger's entries in parts. */
    public static final String ENTRY_LIST_RANGE = "entry-list-range";

    /** The feature of a bookie that responds to {@link HeartbeatRequests}. */
    public static final String HEARTBEAT_REQUEST = "heartbeat-request";

    /** The property with a number that increases whenever the bookie may have lost data (R2). */
    public static final String INCARNATION = "daybook.incarnation";

    /** The property with a number that differs after each start of the bookie (R107). */
    public static final String BOOT = "daybook.boot";

    /**
     * The property with the maximum frame size in bytes, including the four-byte length prefix. The bookie closes a
     * connection that sends a larger frame.
     */
    public static final String FRAME_SIZE_MAX = "daybook.frame-size-max";

    /**
     * The property with the TLS mode: {@code compatible} if the bookie upgrades to TLS on request, and {@code required}
     * if it accepts only TLS. The property is absent if TLS is off.
     */
    public static final String TLS = "daybook.tls";

    /** The property with the {@link Labels} for placement, as {@code key=value} pairs separated by commas. */
    public static final String LABELS = "daybook.labels";

    /** The property with the bookie's Daybook version. Earlier releases and BookKeeper bookies do not publish it. */
    public static final String VERSION = "daybook.version";

    public BookieServiceInfo {
        endpoints = List.copyOf(endpoints);
        properties = Collections.unmodifiableSortedMap(new TreeMap<>(properties));
    }

    /**
     * One address at which a bookie listens.
     *
     * @param id {@code bookie}, {@code httpserver} or another name
     * @param host the host name or address that clients connect to
     * @param port the port that the bookie has bound
     * @param protocol {@link #BOOKIE_PROTOCOL}, {@code http} or another protocol
     * @param auth the names of the authentication methods
     * @param extensions the names of the protocol extensions
     */
    public record Endpoint(
            String id, String host, int port, String protocol, List<String> auth, List<String> extensions) {

        public Endpoint {
            auth = List.copyOf(auth);
            extensions = List.copyOf(extensions);
        }
    }

    /** Returns the service info of a bookie that serves ledger clients at {@code address}. */
    public static BookieServiceInfo of(HostPort address, SortedMap<String, String> properties) {
        return new BookieServiceInfo(
                List.of(new Endpoint("bookie", address.host(), address.port(), BOOKIE_PROTOCOL, List.of(), List.of())),
                properties);
    }

    /** Returns a copy with an additional admin endpoint at {@code address}. */
    public BookieServiceInfo withAdmin(HostPort address) {
        List<Endpoint> all = new ArrayList<>(endpoints);
        all.add(new Endpoint(ADMIN_ENDPOINT_ID, address.host(), address.port(), "http", List.of(), List.of()));
        return new BookieServiceInfo(all, properties);
    }

    /** Returns the content of the registration node. */
    public byte[] encode() {
        ServiceInfoRecord.Builder record = ServiceInfoRecord.newBuilder();
        for (Endpoint endpoint : endpoints) {
            record.addEndpointsBuilder()
                    .setId(endpoint.id())
                    .setPort(endpoint.port())
                    .setHost(endpoint.host())
                    .setProtocol(endpoint.protocol())
                    .addAllAuth(endpoint.auth())
                    .addAllExtensions(endpoint.extensions());
        }
        record.putAllProperties(properties);
        return record.build().toByteArray();
    }

    /**
     * Parses the registration node of {@code bookie}, ignoring unknown fields. Old BookKeeper bookies create an empty
     * node, which means that the bookie id is the address.
     *
     * @throws MalformedMetadataException if {@code data} cannot be parsed
     */
    public static BookieServiceInfo decode(BookieId bookie, byte[] data) {
        if (data.length == 0) {
            return legacy(bookie);
        }
        try {
            ServiceInfoRecord record = ServiceInfoRecord.parseFrom(data);
            return new BookieServiceInfo(
                    record.getEndpointsList().stream()
                            .map(endpoint -> new Endpoint(
                                    endpoint.getId(),
                                    endpoint.getHost(),
                                    endpoint.getPort(),
                                    endpoint.getProtocol(),
                                    endpoint.getAuthList(),
                                    endpoint.getExtensionsList()))
                            .toList(),
                    new TreeMap<>(record.getPropertiesMap()));
        } catch (InvalidProtocolBufferException unreadable) {
            throw new MalformedMetadataException(
                    "the registration of bookie %s cannot be read: %s".formatted(bookie, unreadable.getMessage()),
                    unreadable);
        }
    }

    /** Returns the address for ledger clients, or null if the bookie has published no usable one. */
    public @Nullable HostPort address() {
        return address(endpoint -> endpoint.protocol().equals(BOOKIE_PROTOCOL));
    }

    /** Returns the address of the admin server, or null if there is none. */
    public @Nullable HostPort admin() {
        return address(endpoint -> endpoint.id().equals(ADMIN_ENDPOINT_ID));
    }

    /** Returns the address of the first matching endpoint, or null if there is none or its address is invalid. */
    private @Nullable HostPort address(Predicate<Endpoint> filter) {
        for (Endpoint endpoint : endpoints) {
            if (filter.test(endpoint)) {
                boolean usable = !endpoint.host().isEmpty() && endpoint.port() > 0 && endpoint.port() <= 65_535;
                return usable ? new HostPort(endpoint.host(), endpoint.port()) : null;
            }
        }
        return null;
    }

    private static BookieServiceInfo legacy(BookieId bookie) {
        HostPort address;
        try {
            address = HostPort.parse(bookie.value());
        } catch (IllegalArgumentException notAnAddress) {
            return new BookieServiceInfo(List.of(), Collections.emptySortedMap());
        }
        return new BookieServiceInfo(
                List.of(new Endpoint(
                        bookie.value(), address.host(), address.port(), BOOKIE_PROTOCOL, List.of(), List.of())),
                Collections.emptySortedMap());
    }
}
