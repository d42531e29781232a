package io.daybook.namespace.archive;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.StreamException;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.proto.ArchiveGeneration;
import io.daybook.stream.metadata.proto.ArchiveLocation;
import java.util.Objects;

/** Gives a namespace its archive. Thread-safe; promises complete on the loop, and fail with a StreamException or an {@link ObjectStoreException}. */
public final class ArchiveSetup {
    private final MetaStore store;
    private final NamespaceLayout layout;
    private final NamespaceFeatures features;
    private final ArchiveConfig config;
    private final Entropy entropy;
    private final Loop loop;

    public ArchiveSetup(MetaStore store, NamespaceLayout layout, ArchiveConfig config, Entropy entropy, Loop loop) {
        this.store = store;
        this.layout = layout;
        this.features = new NamespaceFeatures(store, layout, loop);
        this.config = config;
        this.entropy = entropy;
        this.loop = loop;
    }

    /** Creates the archive in an unused location, which must be {@linkplain ObjectStores#normalize normalized}. Changes no stream. */
    public Promise<ArchiveLocation> init(String uri) {
        ArchiveLocation location = ArchiveLocation.newBuilder()
                .setUri(uri)
                .setArchiveId(ArchiveFormat.newId(entropy))
                .setGeneration("1-" + ArchiveFormat.newId(entropy))
                .build();
        Archive archive = Archive.at(location, config, loop);
        return Async.on(loop, features::policy)
                .thenCompose(policy -> {
                    if (!policy.getFeaturesList().contains(StreamFeature.ARCHIVE.stored())) {
                        throw new StreamException.Unsupported(
                                "the namespace does not permit an archive; run 'daybook cluster enable archive'", null);
                    }
                    if (policy.hasArchive()) {
                        throw new StreamException.AlreadyExists("the namespace already has the archive "
                                + policy.getArchive().getUri());
                    }
                    return archive.forEachPage("", page -> {
                        if (!page.isEmpty()) {
                            throw new StreamException.AlreadyExists(
                                    "%s is in use, because it contains %s; choose an empty location"
                                            .formatted(uri, page.get(0).key()));
                        }
                        return true;
                    });
                })
                .thenCompose(empty -> archive.write(
                        ArchiveFormat.GENERATIONS + location.getGeneration(),
                        ArchiveGeneration.newBuilder()
                                .setArchiveId(location.getArchiveId())
                                .setClusterId(clusterId())
                                .setNamespace(layout.root())
                                .build()))
                .thenCompose(written -> archive.checkOwnership())
                .thenCompose(owned -> features.setArchiveLocation(ArchiveLocation.getDefaultInstance(), location))
                .whenComplete((done, failure) -> archive.close());
    }

    private String clusterId() {
        return store instanceof SameClusterStore bound
                ? Objects.requireNonNullElse(bound.cluster().instanceId(), "")
                : "";
    }
}
