package io.daybook.base.objects;

import io.daybook.base.error.Check;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.base.seam.ObjectStoreException.Kind;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.ServiceLoader;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Finds the object store of a location, which is a directory or a URI. Thread-safe. */
public final class ObjectStores {
    /** Opens directories, by absolute path or {@code file:} URI, and the stores of the modules on the class path. */
    public static final ObjectStore.Opener INSTALLED = ObjectStores::open;

    // A single letter is a drive, not a scheme.
    private static final Pattern SCHEME = Pattern.compile("[a-zA-Z][a-zA-Z0-9+.-]+:");
    private static final String FORMS = "use a directory or s3://BUCKET/PREFIX";

    private ObjectStores() {}

    /**
     * Converts user input to the form that is stored and compared. A directory becomes an absolute path. The result has
     * no trailing slash and no secret.
     *
     * @throws IllegalArgumentException if the location is malformed, contains credentials or has an unknown scheme
     * @throws ObjectStoreException with UNSUPPORTED if the module for this kind of store is missing
     */
    public static String normalize(String location) {
        Check.argument(!location.isBlank(), "the archive's location is empty; " + FORMS);
        Check.argument(
                location.equals(location.strip()), "the archive's location starts or ends with white space; remove it");
        if (!isUri(location)) {
            Check.argument(!location.contains("://"), "the archive's location has a malformed scheme; " + FORMS);
            Check.argument(
                    !location.startsWith("~"),
                    "the ~ in the archive's location was not expanded; use an absolute path");
            return Path.of(location).toAbsolutePath().normalize().toString();
        }
        URI uri = parse(location);
        if (!uri.getScheme().equalsIgnoreCase("file")) {
            return provider(uri).normalize(uri);
        }
        Check.argument(
                !uri.isOpaque()
                        && uri.getRawAuthority() == null
                        && uri.getRawQuery() == null
                        && uri.getRawFragment() == null,
                "a file: location has an absolute path, and no host or parameters; write it as file:///PATH");
        return Path.of(URI.create(uri.toASCIIString())).normalize().toString();
    }

    private static ObjectStore open(String location, @Nullable Path credentials) {
        String normalized = normalize(location);
        if (isUri(normalized)) {
            return provider(parse(normalized)).open(normalized, credentials);
        }
        Check.argument(
                isUri(location) || Path.of(location).isAbsolute(),
                "the archive's directory %s is relative; use an absolute path",
                location);
        return new DirectoryObjectStore(Path.of(normalized), DirectoryObjectStore.IDLE_TIMEOUT);
    }

    private static boolean isUri(String location) {
        return SCHEME.matcher(location).lookingAt();
    }

    private static URI parse(String location) {
        // A secret key may contain a slash, so the @ is not always in what a parser considers the authority.
        Check.argument(
                location.startsWith("file:///") || !location.contains("@"),
                "the archive's location must not contain credentials; put them into the file that client.archive.credentials-file names");
        try {
            return new URI(location);
        } catch (URISyntaxException malformed) {
            // The cause is omitted, because its message repeats the input.
            throw new IllegalArgumentException("the archive's location is not a valid URI (%s at index %d); %s"
                    .formatted(malformed.getReason(), malformed.getIndex(), FORMS));
        }
    }

    private static ObjectStoreProvider provider(URI location) {
        String scheme = location.getScheme().toLowerCase(Locale.ROOT);
        for (ObjectStoreProvider provider :
                ServiceLoader.load(ObjectStoreProvider.class, ObjectStores.class.getClassLoader())) {
            if (provider.scheme().equals(scheme)) {
                return provider;
            }
        }
        if (scheme.equals("s3")) {
            throw new ObjectStoreException(
                    Kind.UNSUPPORTED,
                    "this process cannot access an archive in S3; add io.daybook:daybook-archive-s3 to its class path",
                    null);
        }
        throw new IllegalArgumentException(
                "the archive's location has the unknown scheme '%s'; %s".formatted(scheme, FORMS));
    }
}
