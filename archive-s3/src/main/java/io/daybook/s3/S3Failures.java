package io.daybook.s3;

import io.daybook.base.objects.ObjectRequests.Pending;
import io.daybook.base.seam.ObjectStoreException.Kind;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.SdkResponse;

/**
 * Classifies and describes the failures of the SDK. Only the status and the code of an error response are reported,
 * because its text may repeat the access key or the session token.
 */
final class S3Failures {
    // These have the status 400.
    private static final Set<String> TOKEN_ERRORS = Set.of("ExpiredToken", "InvalidToken", "TokenRefreshRequired");
    // MinIO sends these with the status 507 or 400, and Ceph with 403.
    private static final Set<String> FULL_ERRORS =
            Set.of("XMinioStorageFull", "XMinioAdminBucketQuotaExceeded", "QuotaExceeded", "InsufficientCapacity");

    private static final int CAUSES_MAX = 16;

    private S3Failures() {}

    /** Any other 404 may be about the bucket, or come from a gateway that has lost its route. */
    static boolean isAbsent(Throwable failure) {
        return failure instanceof AwsServiceException error
                && error.statusCode() == 404
                && code(error).equals("NoSuchKey");
    }

    static boolean isBeyondEnd(Throwable failure) {
        return failure instanceof AwsServiceException error && error.statusCode() == 416;
    }

    /** Returns whether the failure is an error response, instead of a failure to get one. */
    static boolean isResponse(Throwable failure) {
        return failure instanceof AwsServiceException;
    }

    static void report(Throwable failure, Pending<?> request) {
        if (failure instanceof AwsServiceException error) {
            String code = code(error);
            boolean full = error.statusCode() == 507 || FULL_ERRORS.contains(code);
            boolean denied =
                    !full && (error.statusCode() == 401 || error.statusCode() == 403 || TOKEN_ERRORS.contains(code));
            String advice = full
                    ? "the store is full; add space, raise its quota, or truncate archived streams"
                    : advice(error.statusCode(), code, denied);
            request.fail(denied ? Kind.DENIED : Kind.UNAVAILABLE, reason(failure) + "; " + advice, null);
            return;
        }
        String advice = causes(failure).getLast() instanceof ClosedChannelException
                ? "check the endpoint, whether it uses http or https, and the store"
                : "check the endpoint and the store";
        request.fail(Kind.UNAVAILABLE, reason(failure) + "; " + advice, null);
    }

    /** Says what has failed. */
    static String reason(Throwable failure) {
        if (failure instanceof AwsServiceException error) {
            return ("HTTP " + error.statusCode() + " " + code(error)).strip();
        }
        // The outer exceptions quote the responses to earlier attempts.
        List<Throwable> causes = causes(failure);
        Throwable root = causes.getLast();
        String message =
                Objects.requireNonNullElse(root.getMessage(), root.getClass().getSimpleName());
        return switch (root) {
            case ClosedChannelException _ -> "the connection was closed";
            case UnknownHostException _ -> "unknown host " + message;
            case CertPathBuilderException _, CertPathValidatorException _ ->
                "the store's certificate is not trusted (%s); name a private CA in AWS_CA_BUNDLE, or as ca_bundle in the credentials file; if you have, look for a warning about that file"
                        .formatted(message);
            // The SDK does not report the status of the proxy's response.
            case IOException _
            when message.equals("Could not connect to proxy") ->
                "the web proxy has refused the tunnel; check its rules and password, or add the store to NO_PROXY";
            default -> message;
        };
    }

    /** Returns the failure and its causes, outermost first. */
    static List<Throwable> causes(Throwable failure) {
        List<Throwable> causes = new ArrayList<>();
        for (Throwable cause = failure; cause != null && causes.size() < CAUSES_MAX; cause = cause.getCause()) {
            causes.add(cause);
        }
        return causes;
    }

    /** Reports a successful response that S3 would not have sent. */
    static void reportForeign(SdkResponse response, Pending<?> request) {
        request.fail(
                Kind.UNAVAILABLE,
                "HTTP %d, but not a valid S3 response; check the endpoint"
                        .formatted(response.sdkHttpResponse().statusCode()),
                null);
    }

    private static String code(AwsServiceException error) {
        String code =
                error.awsErrorDetails() == null ? null : error.awsErrorDetails().errorCode();
        return code != null && code.matches("[\\w.]{1,64}") ? code : "";
    }

    private static String advice(int status, String code, boolean denied) {
        if (code.startsWith("KMS.")) {
            return "check that the KMS key exists in this region and is enabled, and that the credentials may use it";
        }
        if (status == 413 || code.equals("EntityTooLarge")) {
            return "raise the size limit for requests in the store or its gateway";
        }
        return switch (code) {
            case "AccessDenied" ->
                "check the credentials, and that they may get, put, list and delete objects; a KMS key also needs"
                        + " kms:GenerateDataKey and kms:Decrypt, and the bucket's policy may require sse= in the location";
            // Alibaba OSS and Tencent COS send these.
            case "SecondLevelDomainForbidden", "PathStyleDomainForbidden" -> "add addressing=virtual to the location";
            case "NoSuchBucket" -> "create the bucket, or correct its name";
            case "PermanentRedirect", "AuthorizationHeaderMalformed" -> "check the region";
            case "RequestTimeTooSkewed" -> "synchronize the clocks of this host and the store";
            case "InvalidObjectState" -> "restore the object to a storage class that can be read directly";
            case "SlowDown" -> "the store is overloaded, or limits the rate of requests";
            default ->
                denied
                        ? "check the credentials, and that they may get, put, list and delete objects"
                        // Several stores have no code for a full disk.
                        : status == 500
                                ? "the store has failed; check whether it is full, and see its log"
                                : "check the endpoint and the store";
        };
    }
}
