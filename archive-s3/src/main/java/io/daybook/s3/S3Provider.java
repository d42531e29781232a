package io.daybook.s3;

import io.daybook.base.objects.ObjectStoreProvider;
import io.daybook.base.seam.ObjectStore;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Opens {@code s3://} locations. Applications only need it on their class path. */
public final class S3Provider implements ObjectStoreProvider {
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);

    @Override
    public String scheme() {
        return "s3";
    }

    @Override
    public String normalize(URI location) {
        return S3Location.parse(location).toString();
    }

    @Override
    public ObjectStore open(String location, @Nullable Path credentials) {
        return new S3ObjectStore(S3Location.parse(URI.create(location)), credentials, System.getenv(), IDLE_TIMEOUT);
    }
}
