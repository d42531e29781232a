package io.daybook.s3;

import io.daybook.base.error.FileReason;
import io.daybook.base.exec.Futures;
import io.daybook.base.objects.ObjectRequests.Pending;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.seam.ObjectStoreException.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.services.s3.S3AsyncClient;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;

/** Translates requests to calls of the AWS SDK. Thread-safe; all methods may block. */
final class S3Bucket implements AutoCloseable {
    private final S3Location location;
    private final @Nullable Path credentialsFile;
    private final Consumer<String> warnings;
    private final boolean usesTls;
    private final S3Trust trust;
    private final S3Clients clients;
    // Guarded by this. Only a bucket without a credentials file needs them.
    private @Nullable S3DefaultCredentials defaultCredentials;

    /** @param warnings receives what responses show to be wrong with the bucket, on any thread */
    S3Bucket(
            S3Location location,
            @Nullable Path credentialsFile,
            Map<String, String> environment,
            Consumer<String> warnings) {
        this.location = location;
        this.credentialsFile = credentialsFile;
        this.warnings = warnings;
        this.usesTls = location.url().getScheme().equals("https");
        String caBundle = environment.getOrDefault("AWS_CA_BUNDLE", "");
        this.trust = new S3Trust(caBundle.isBlank() ? null : Path.of(caBundle));
        this.clients = new S3Clients(location, new WebProxySettings(environment, System.getProperties()), trust);
    }

    void put(String key, List<byte[]> parts, Pending<Void> request) {
        S3Upload body = new S3Upload(parts, request::reportProgress);
        send(
                request,
                (client, signed) -> client.putObject(
                        put -> put.overrideConfiguration(signed)
                                .bucket(location.bucket())
                                .key(location.prefix() + key)
                                .serverSideEncryption(location.encryption())
                                .ssekmsKeyId(location.kmsKey())
                                .contentMD5(body.md5()),
                        body),
                (response, failure) -> {
                    if (failure != null) {
                        S3Failures.report(failure, request);
                    } else if (response.eTag() == null) {
                        S3Failures.reportForeign(response, request);
                    } else {
                        checkBucket(response);
                        request.complete(null);
                    }
                });
    }

    void get(String key, long position, int lengthMax, Pending<byte[]> request) {
        S3Download body = new S3Download(position, lengthMax, request::reportProgress);
        send(
                request,
                (client, signed) -> client.getObject(
                        get -> get.overrideConfiguration(signed)
                                .bucket(location.bucket())
                                .key(location.prefix() + key)
                                .range(body.range()),
                        body),
                (bytes, failure) -> {
                    if (failure == null) {
                        request.complete(bytes);
                    } else if (S3Failures.isBeyondEnd(failure)) {
                        request.complete(new byte[0]);
                    } else if (S3Failures.isAbsent(failure)) {
                        request.fail(Kind.ABSENT, "the object does not exist (HTTP 404 NoSuchKey)", null);
                    } else {
                        S3Failures.report(failure, request);
                    }
                });
    }

    void list(String prefix, boolean directories, @Nullable String token, Pending<ObjectStore.Page> request) {
        send(
                request,
                (client, signed) -> client.listObjectsV2(list -> list.overrideConfiguration(signed)
                        .bucket(location.bucket())
                        .prefix(location.prefix() + prefix)
                        .delimiter(directories ? "/" : null)
                        .continuationToken(token)),
                (response, failure) -> {
                    if (failure != null) {
                        S3Failures.report(failure, request);
                    } else if (!isListing(response, location.prefix() + prefix, token)) {
                        S3Failures.reportForeign(response, request);
                    } else {
                        request.complete(new ObjectStore.Page(
                                directories ? directories(response) : objects(response),
                                response.isTruncated() ? response.nextContinuationToken() : null));
                    }
                });
    }

    void delete(String key, Pending<Void> request) {
        send(
                request,
                (client, signed) -> client.deleteObject(delete -> delete.overrideConfiguration(signed)
                        .bucket(location.bucket())
                        .key(location.prefix() + key)),
                (response, failure) -> {
                    if (failure == null || S3Failures.isAbsent(failure)) {
                        request.complete(null);
                    } else {
                        S3Failures.report(failure, request);
                    }
                });
    }

    @Override
    public synchronized void close() {
        try (S3DefaultCredentials _ = defaultCredentials) {
            clients.close();
        }
    }

    private void checkBucket(PutObjectResponse response) {
        // A bucket whose versioning is suspended sends the id "null", and deletes such versions.
        String version = Objects.requireNonNullElse(response.versionId(), "");
        if (!version.isEmpty() && !version.equals("null")) {
            warnings.accept(
                    ("the bucket %s has versioning enabled, so deleted records stay stored and billed; unless it"
                                    + " has one, add a lifecycle rule with NoncurrentVersionExpiration and ExpiredObjectDeleteMarker")
                            .formatted(location.bucket()));
        }
        String encryption = location.encryption();
        if (encryption != null && !encryption.equals(response.serverSideEncryptionAsString())) {
            warnings.accept("the store does not confirm sse=%s; check that it encrypts the objects of the bucket %s"
                    .formatted(encryption, location.bucket()));
        }
    }

    /** The SDK parses any XML document, such as the page of a web server, as an empty listing. */
    private static boolean isListing(ListObjectsV2Response response, String prefix, @Nullable String token) {
        String next = response.nextContinuationToken();
        return response.isTruncated() != null
                && (!response.isTruncated() || (next != null && !next.isEmpty() && !next.equals(token)))
                && response.contents().stream().allMatch(object -> object.key().startsWith(prefix))
                && response.commonPrefixes().stream()
                        .allMatch(directory -> directory.prefix().startsWith(prefix));
    }

    private List<ObjectStore.Item> directories(ListObjectsV2Response response) {
        return response.commonPrefixes().stream()
                .map(directory -> new ObjectStore.Item(
                        directory.prefix().substring(location.prefix().length()), 0, 0))
                .toList();
    }

    private List<ObjectStore.Item> objects(ListObjectsV2Response response) {
        return response.contents().stream()
                // Consoles and some stores create such markers for directories.
                .filter(object -> !object.key().endsWith("/"))
                .map(object -> new ObjectStore.Item(
                        object.key().substring(location.prefix().length()),
                        object.size(),
                        object.lastModified().toEpochMilli()))
                .toList();
    }

    private <R> void send(
            Pending<?> request,
            BiFunction<S3AsyncClient, AwsRequestOverrideConfiguration, CompletableFuture<R>> call,
            BiConsumer<R, @Nullable Throwable> onOutcome) {
        AwsCredentials credentials;
        try {
            credentials = loadCredentials();
        } catch (IOException unusable) {
            request.fail(Kind.DENIED, FileReason.of(unusable), unusable.getCause());
            return;
        }
        AwsRequestOverrideConfiguration signed = AwsRequestOverrideConfiguration.builder()
                .credentialsProvider(StaticCredentialsProvider.create(credentials))
                .build();
        S3AsyncClient client = clients.select(signed, request);
        if (client == null || request.isDone()) {
            return;
        }
        CompletableFuture<R> response = call.apply(client, signed);
        request.onFailure(() -> response.cancel(true));
        response.whenComplete((value, failure) -> {
            try {
                onOutcome.accept(value, failure == null ? null : Futures.cause(failure));
            } catch (RuntimeException malformed) {
                request.fail(Kind.UNAVAILABLE, "the response is malformed: " + malformed, malformed);
            }
        });
    }

    /** Also loads the CA certificates. Reading the small file costs little beside a request, and misses no change. */
    private AwsCredentials loadCredentials() throws IOException {
        if (credentialsFile == null) {
            refreshTrust(null);
            return defaultCredentials().resolve();
        }
        S3CredentialsFile file;
        try {
            file = S3CredentialsFile.read(credentialsFile);
        } catch (IOException unusable) {
            throw new IOException("client.archive.credentials-file is unusable: " + FileReason.of(unusable), unusable);
        }
        refreshTrust(file.caBundle());
        return file.keys();
    }

    private synchronized S3DefaultCredentials defaultCredentials() {
        if (defaultCredentials == null) {
            defaultCredentials = new S3DefaultCredentials();
        }
        return defaultCredentials;
    }

    private void refreshTrust(@Nullable Path caBundle) throws IOException {
        if (usesTls) {
            trust.refresh(caBundle);
        }
    }
}
