package io.daybook.namespace.client;

import io.daybook.base.Internal;
import io.daybook.base.error.Check;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.reader.ReaderConfig;
import io.daybook.stream.writer.WriterConfig;
import java.time.Duration;
import java.util.Objects;

/**
 * Selects a namespace, and configures how this process uses it. Create an instance with {@link #builder}.
 *
 * @param streamRoot the path in the metadata store below which namespaces are stored
 * @param namespace the name of the namespace
 * @param address identifies this process to other clients and to operators when it owns a stream or holds a cursor
 * @param writer the configuration of stream writers
 * @param reader the configuration of stream readers
 * @param openTimeout how long opening the namespace waits for the metadata store
 * @param recordSegmentsMax how many segments the metadata node of a stream lists before the older half moves to a
 *     separate node, called a page; at least 4
 * @param adminAddress the {@code host:port} of this process's admin HTTP server, or the empty string if it has none
 * @param archive the settings of the section {@code client.archive}; not for applications
 */
public record NamespaceConfig(
        String streamRoot,
        String namespace,
        String address,
        WriterConfig writer,
        ReaderConfig reader,
        Duration openTimeout,
        int recordSegmentsMax,
        String adminAddress,
        @Internal ArchiveConfig archive) {

    /** The default configuration, which selects the namespace at {@code /daybook/default}. */
    public static final NamespaceConfig DEFAULT = new NamespaceConfig(
            "/daybook",
            "default",
            "unnamed",
            WriterConfig.DEFAULT,
            ReaderConfig.DEFAULT,
            Duration.ofSeconds(30),
            StreamNodes.SEGMENTS_MAX,
            "",
            ArchiveConfig.DEFAULT);

    /**
     * The canonical constructor changes when a setting is added. Use {@link #builder}.
     *
     * @hidden
     */
    @Internal
    public NamespaceConfig {
        Objects.requireNonNull(archive, "archive must not be null");
        Objects.requireNonNull(streamRoot, "streamRoot must not be null; use a path such as /daybook");
        Objects.requireNonNull(namespace, "namespace must not be null");
        Objects.requireNonNull(address, "address must not be null");
        Objects.requireNonNull(writer, "writer must not be null");
        Objects.requireNonNull(reader, "reader must not be null");
        Objects.requireNonNull(adminAddress, "adminAddress must not be null; use the empty string for none");
        Objects.requireNonNull(openTimeout, "openTimeout must not be null");
        Check.argument(recordSegmentsMax >= 4, "recordSegmentsMax must be at least 4, but is %s", recordSegmentsMax);
    }

    /**
     * Creates a configuration with the default settings for the archive.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
    public NamespaceConfig(
            String streamRoot,
            String namespace,
            String address,
            WriterConfig writer,
            ReaderConfig reader,
            Duration openTimeout,
            int recordSegmentsMax,
            String adminAddress) {
        this(
                streamRoot,
                namespace,
                address,
                writer,
                reader,
                openTimeout,
                recordSegmentsMax,
                adminAddress,
                ArchiveConfig.DEFAULT);
    }

    /**
     * Creates a configuration without an admin address.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
    public NamespaceConfig(
            String streamRoot,
            String namespace,
            String address,
            WriterConfig writer,
            ReaderConfig reader,
            Duration openTimeout,
            int recordSegmentsMax) {
        this(streamRoot, namespace, address, writer, reader, openTimeout, recordSegmentsMax, "");
    }

    /**
     * Creates a configuration with the default {@code recordSegmentsMax} and without an admin address.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
    public NamespaceConfig(
            String streamRoot,
            String namespace,
            String address,
            WriterConfig writer,
            ReaderConfig reader,
            Duration openTimeout) {
        this(streamRoot, namespace, address, writer, reader, openTimeout, StreamNodes.SEGMENTS_MAX);
    }

    /** Returns a copy with the given {@link #streamRoot}. */
    public NamespaceConfig withStreamRoot(String next) {
        // Bypass the builder's setter, which rejects some values that this method accepts.
        Builder builder = toBuilder();
        builder.streamRoot = next;
        return builder.build();
    }

    /** Returns a copy with the given {@link #namespace}. */
    public NamespaceConfig withNamespace(String next) {
        // Bypass the builder's setter, which rejects some values that this method accepts.
        Builder builder = toBuilder();
        builder.namespace = next;
        return builder.build();
    }

    /** Returns a copy with the given {@link #address}. */
    public NamespaceConfig withAddress(String next) {
        return toBuilder().address(next).build();
    }

    /** Returns a copy with the given {@link #writer} configuration. */
    public NamespaceConfig withWriter(WriterConfig next) {
        return toBuilder().writer(next).build();
    }

    /** Returns a copy with the given {@link #reader} configuration. */
    public NamespaceConfig withReader(ReaderConfig next) {
        return toBuilder().reader(next).build();
    }

    /** Returns a copy with the given {@link #recordSegmentsMax}. */
    public NamespaceConfig withRecordSegmentsMax(int next) {
        return toBuilder().recordSegmentsMax(next).build();
    }

    /** Returns a copy with the given {@link #adminAddress}. */
    public NamespaceConfig withAdminAddress(String next) {
        return toBuilder().adminAddress(next).build();
    }

    /**
     * Returns a copy with other settings for the archive.
     *
     * @hidden
     */
    @Internal
    public NamespaceConfig withArchive(ArchiveConfig next) {
        return toBuilder().archive(next).build();
    }

    /** Returns a builder that starts from {@link #DEFAULT}. */
    public static Builder builder() {
        return DEFAULT.toBuilder();
    }

    /** Returns a builder that starts from this configuration. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Builds a {@link NamespaceConfig}. The setters and {@link #build} reject invalid values. Not thread-safe. */
    public static final class Builder {
        private String streamRoot;
        private String namespace;
        private String address;
        private WriterConfig writer;
        private ReaderConfig reader;
        private Duration openTimeout;
        private int recordSegmentsMax;
        private String adminAddress;
        private ArchiveConfig archive;

        private Builder(NamespaceConfig from) {
            streamRoot = from.streamRoot;
            namespace = from.namespace;
            address = from.address;
            writer = from.writer;
            reader = from.reader;
            openTimeout = from.openTimeout;
            recordSegmentsMax = from.recordSegmentsMax;
            adminAddress = from.adminAddress;
            archive = from.archive;
        }

        /** Sets the path in the metadata store below which namespaces are stored. */
        public Builder streamRoot(String streamRoot) {
            Objects.requireNonNull(streamRoot, "streamRoot must not be null");
            Check.argument(
                    streamRoot.startsWith("/") && !streamRoot.endsWith("/"),
                    "streamRoot must be an absolute path such as /daybook, but is '%s'",
                    streamRoot);
            this.streamRoot = streamRoot;
            return this;
        }

        /** Sets the name of the namespace. */
        public Builder namespace(String namespace) {
            Objects.requireNonNull(namespace, "namespace must not be null");
            NamespaceLayout.checkName(namespace);
            this.namespace = namespace;
            return this;
        }

        /** Sets the address that other processes see when this process owns a stream. */
        public Builder address(String address) {
            this.address = Objects.requireNonNull(address, "address must not be null");
            return this;
        }

        /** Sets how streams are written. */
        public Builder writer(WriterConfig writer) {
            this.writer = Objects.requireNonNull(writer, "writer must not be null");
            return this;
        }

        /** Sets how streams are read. */
        public Builder reader(ReaderConfig reader) {
            this.reader = Objects.requireNonNull(reader, "reader must not be null");
            return this;
        }

        /** Sets how long opening the namespace waits for the metadata store. */
        public Builder openTimeout(Duration openTimeout) {
            this.openTimeout = Check.positive("openTimeout", openTimeout);
            return this;
        }

        /** Sets how many segments a stream's metadata lists before the older half moves to a page. */
        public Builder recordSegmentsMax(int recordSegmentsMax) {
            this.recordSegmentsMax = recordSegmentsMax;
            return this;
        }

        /** Sets the host and port of this process's admin server, or an empty string if it has none. */
        public Builder adminAddress(String adminAddress) {
            this.adminAddress = Objects.requireNonNull(adminAddress, "adminAddress must not be null");
            return this;
        }

        /**
         * Sets how the archive is used.
         *
         * @hidden
         */
        @Internal
        public Builder archive(ArchiveConfig archive) {
            this.archive = archive;
            return this;
        }

        /**
         * Returns the configuration. The builder can be used again.
         *
         * @throws IllegalArgumentException if a value is out of range
         */
        public NamespaceConfig build() {
            return new NamespaceConfig(
                    streamRoot,
                    namespace,
                    address,
                    writer,
                    reader,
                    openTimeout,
                    recordSegmentsMax,
                    adminAddress,
                    archive);
        }
    }
}
