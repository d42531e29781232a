package io.daybook.s3;

import io.daybook.base.error.FileReason;
import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.file.FileSystemException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.SystemPropertyCredentialsProvider;
import software.amazon.awssdk.auth.credentials.WebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.profiles.ProfileFileSystemSetting;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/**
 * The default credential sources of the SDK, in its order. The first source that works is kept.
 *
 * <p>The SDK's own chain passes over a broken source silently, and its messages quote responses and the output of
 * processes, which may contain secrets.
 *
 * <p>Thread-safe; all methods may block.
 */
final class S3DefaultCredentials implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(S3DefaultCredentials.class);

    private final List<Source> sources = List.of(
            new Source(
                    "the system property aws.accessKeyId",
                    SystemPropertyCredentialsProvider.create(),
                    failure -> System.getProperty("aws.accessKeyId", "").isBlank()),
            new Source(
                    "AWS_ACCESS_KEY_ID",
                    EnvironmentVariableCredentialsProvider.create(),
                    failure -> System.getenv()
                            .getOrDefault("AWS_ACCESS_KEY_ID", "")
                            .isBlank()),
            new Source(
                    "the web identity",
                    WebIdentityTokenFileCredentialsProvider.create(),
                    failure -> areUnset(SdkSystemSetting.AWS_WEB_IDENTITY_TOKEN_FILE)),
            new Source(
                    "the profile " + profileName(),
                    ProfileCredentialsProvider.create(),
                    failure -> profileName().equals("default")
                            && summary(failure).startsWith("Profile file contained no credentials")),
            new Source(
                    "the container's role",
                    ContainerCredentialsProvider.builder().build(),
                    failure -> areUnset(
                            SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_RELATIVE_URI,
                            SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_FULL_URI)),
            new Source("the instance's role", InstanceProfileCredentialsProvider.create(), failure -> false));

    private volatile @Nullable Source selected;

    /** @throws IOException with the reason of each source, if none has credentials */
    AwsCredentials resolve() throws IOException {
        Source known = selected;
        if (known != null) {
            try {
                return known.provider().resolveCredentials();
            } catch (RuntimeException failure) {
                throw new IOException(
                        "the credentials of %s cannot be renewed: %s".formatted(known.name(), reason(failure)));
            }
        }
        List<String> failed = new ArrayList<>();
        List<String> unset = new ArrayList<>();
        for (Source source : sources) {
            try {
                AwsCredentials credentials = source.provider().resolveCredentials();
                select(source, failed);
                return credentials;
            } catch (RuntimeException failure) {
                if (source.isUnset().test(failure)) {
                    unset.add(source.name());
                } else {
                    failed.add("%s has failed (%s)".formatted(source.name(), reason(failure)));
                }
            }
        }
        throw new IOException(
                "no credentials were found: %s; not set: %s; correct one of these sources, or set client.archive.credentials-file"
                        .formatted(String.join("; ", failed), String.join(", ", unset)));
    }

    @Override
    public void close() {
        for (Source source : sources) {
            if (source.provider() instanceof SdkAutoCloseable provider) {
                provider.close();
            }
        }
    }

    private synchronized void select(Source source, List<String> failed) {
        if (selected != null) {
            return;
        }
        selected = source;
        if (!failed.isEmpty()) {
            LOG.warn("the archive uses the credentials of {}, because {}", source.name(), String.join("; ", failed));
        }
    }

    private static String profileName() {
        return ProfileFileSystemSetting.AWS_PROFILE.getStringValue().orElse("default");
    }

    private static boolean areUnset(SdkSystemSetting... settings) {
        return Stream.of(settings).allMatch(setting -> setting.getStringValue().isEmpty());
    }

    /** Describes a failure without the text of a response or a file. */
    private static String reason(RuntimeException failure) {
        List<Throwable> causes = S3Failures.causes(failure);
        for (Throwable cause : causes) {
            if (cause instanceof AwsServiceException) {
                return S3Failures.reason(cause);
            }
        }
        Throwable root = causes.getLast();
        String detail = switch (root) {
            case FileSystemException file -> FileReason.of(file);
            case UnknownHostException _, SocketException _, SocketTimeoutException _ -> S3Failures.reason(root);
            case SdkException _, IllegalStateException _ -> summary(root);
            default -> causes.stream().anyMatch(SSLException.class::isInstance) ? "the TLS handshake failed" : "";
        };
        String summary = summary(failure);
        return detail.isEmpty() || detail.equals(summary) ? summary : summary + ": " + detail;
    }

    /** Returns the SDK's own words, which end at the first colon. */
    private static String summary(Throwable failure) {
        return Objects.requireNonNullElse(
                        failure.getMessage(), failure.getClass().getSimpleName())
                .replaceFirst("(?s)(:\\s|\\R).*", "")
                .replaceFirst("(\\.| with error message)$", "");
    }

    /** @param isUnset whether a failure only means that the source is not configured */
    private record Source(String name, AwsCredentialsProvider provider, Predicate<RuntimeException> isUnset) {}
}
