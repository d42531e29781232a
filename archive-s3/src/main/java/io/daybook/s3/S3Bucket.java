package io.daybook.s3;

import io.daybook.base.error.FileReason;
import io.daybook.base.exec.FailureHandler;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Threads;
import io.daybook.base.objects.ObjectRequests.Pending;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.seam.ObjectStoreException.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.client.config.SdkAdvancedAsyncClientOption;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.nio.netty.NettyNioAsyncHttpClient;
import software.amazon.awssdk.http.nio.netty.SdkEventLoopGroup;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3AsyncClient;
import software.amazon.awssdk.services.s3.S3AsyncClientBuilder;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;

/** Translates requests to calls of the AWS SDK. Thread-safe; all methods may block. */
final class S3Bucket implements AutoCloseable {
    private static final int EVENT_LOOPS = 2;
    private static final int CONNECTIONS_MAX = 64;
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    private final S3Location location;
    private final @Nullable Path credentialsFile;
    private final DefaultCredentialsProvider defaultCredentials =
            DefaultCredentialsProvider.builder().build();
    private final S3AsyncClient client;

    S3Bucket(S3Location location, @Nullable Path credentialsFile) {
        this.location = location;
        this.credentialsFile = credentialsFile;
        NettyNioAsyncHttpClient.Builder http = NettyNioAsyncHttpClient.builder()
                .eventLoopGroupBuilder(SdkEventLoopGroup.builder()
                        .numberOfThreads(EVENT_LOOPS)
                        .threadFactory(Threads.factory("db-s3-io", FailureHandler.logging())))
                .maxConcurrency(CONNECTIONS_MAX)
                .connectionTimeout(CONNECT_TIMEOUT)
                // ObjectRequests times out transfers by their progress.
                .readTimeout(Duration.ZERO)
                .writeTimeout(Duration.ZERO);
        S3AsyncClientBuilder builder = S3AsyncClient.builder()
                .httpClientBuilder(http)
                .region(Region.of(location.region()))
                .defaultsMode(DefaultsMode.STANDARD)
                .putAuthScheme(new S3HeaderSigning())
                // Each request has its own credentials.
                .credentialsProvider(AnonymousCredentialsProvider.create())
                // Many compatible stores reject or misread chunks and trailing checksums.
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
                .asyncConfiguration(async ->
                        async.advancedOption(SdkAdvancedAsyncClientOption.FUTURE_COMPLETION_EXECUTOR, Runnable::run));
        if (location.endpoint() != null) {
            builder.endpointOverride(location.endpoint()).forcePathStyle(true);
        }
        this.client = builder.build();
    }

    void put(String key, List<byte[]> parts, Pending<Void> request) {
        S3Upload body = new S3Upload(parts, request::reportProgress);
        send(
                request,
                signed -> client.putObject(
                        put -> put.overrideConfiguration(signed)
                                .bucket(location.bucket())
                                .key(location.prefix() + key)
                                .contentMD5(body.md5()),
                        body),
                (response, failure) -> {
                    if (failure != null) {
                        S3Failures.report(failure, request);
                    } else if (response.eTag() == null) {
                        S3Failures.reportForeign(response, request);
                    } else {
                        request.complete(null);
                    }
                });
    }

    void get(String key, long position, int lengthMax, Pending<byte[]> request) {
        S3Download body = new S3Download(position, lengthMax, request::reportProgress);
        send(
                request,
                signed -> client.getObject(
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
                signed -> client.listObjectsV2(list -> list.overrideConfiguration(signed)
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
                signed -> client.deleteObject(delete -> delete.overrideConfiguration(signed)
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
    public void close() {
        try (defaultCredentials) {
            client.close();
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
            Function<AwsRequestOverrideConfiguration, CompletableFuture<R>> call,
            BiConsumer<R, @Nullable Throwable> onOutcome) {
        AwsCredentials credentials;
        try {
            // Reading the small file costs little beside a request, and misses no change.
            credentials = credentialsFile == null
                    ? defaultCredentials.resolveCredentials()
                    : S3CredentialsFile.read(credentialsFile);
        } catch (IOException unusable) {
            request.fail(
                    Kind.DENIED, "client.archive.credentials-file is unusable: " + FileReason.of(unusable), unusable);
            return;
        } catch (SdkException missing) {
            request.fail(
                    Kind.DENIED,
                    "no credentials were found; set client.archive.credentials-file, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
                    missing);
            return;
        }
        if (request.isDone()) {
            return;
        }
        CompletableFuture<R> response = call.apply(AwsRequestOverrideConfiguration.builder()
                .credentialsProvider(StaticCredentialsProvider.create(credentials))
                .build());
        request.onFailure(() -> response.cancel(true));
        response.whenComplete((value, failure) -> {
            try {
                onOutcome.accept(value, failure == null ? null : Futures.cause(failure));
            } catch (RuntimeException malformed) {
                request.fail(Kind.UNAVAILABLE, "the response is malformed: " + malformed, malformed);
            }
        });
    }
}
