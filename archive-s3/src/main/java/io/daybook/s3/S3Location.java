package io.daybook.s3;

import io.daybook.base.error.Check;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.endpoints.S3EndpointProvider;

/**
 * A parsed {@code s3://BUCKET/PREFIX?PARAMETERS}. Errors repeat no input, because it may be a secret.
 *
 * @param prefix empty, or ends with a slash
 * @param endpoint null for Amazon S3
 * @param pathStyle whether requests name the bucket in their path, instead of in their host name
 * @param encryption the value of the header {@code x-amz-server-side-encryption}, or null to send none
 * @param kmsKey the id, ARN or alias of the KMS key, or null for the store's default
 */
record S3Location(
        String bucket,
        String prefix,
        @Nullable URI endpoint,
        String region,
        boolean pathStyle,
        @Nullable String encryption,
        @Nullable String kmsKey) {
    private static final List<String> PARAMETERS = List.of("endpoint", "region", "addressing", "sse", "sse-kms-key-id");
    // The region with which compatible stores expect requests to be signed, unless they are configured otherwise.
    private static final String DEFAULT_REGION = "us-east-1";

    static S3Location parse(URI location) {
        String bucket = Objects.requireNonNullElse(location.getRawAuthority(), "");
        Check.argument(
                bucket.matches("[a-zA-Z0-9][\\w.-]*") && location.getRawFragment() == null,
                "the S3 location is malformed; write it as s3://BUCKET/PREFIX?endpoint=URL&region=REGION");
        String prefix = (location.getPath() + "/").replaceAll("/+", "/").substring(1);
        Check.argument(
                prefix.matches("[\\w./=-]*") && !("/" + prefix).matches(".*/\\.\\.?/.*"),
                "the prefix of an S3 location may only have ASCII letters, digits and _ - = . /, and no name . or ..");
        Map<String, String> parameters = parameters(location.getRawQuery());
        // All processes share the location, so it must not depend on the region of their hosts.
        Check.argument(
                parameters.containsKey("region") || parameters.containsKey("endpoint"),
                "the S3 location is incomplete; add ?region=REGION for Amazon S3, or ?endpoint=URL for another store");
        String region = parameters.getOrDefault("region", DEFAULT_REGION);
        Check.argument(
                region.matches("[a-zA-Z0-9-]+"),
                "the region of the S3 location is malformed; use a name such as eu-west-1");
        URI endpoint = parameters.containsKey("endpoint") ? parseEndpoint(parameters.get("endpoint")) : null;
        String encryption = parameters.get("sse");
        String kmsKey = parameters.get("sse-kms-key-id");
        checkEncryption(encryption, kmsKey);
        boolean pathStyle = isPathStyle(parameters.get("addressing"), bucket, endpoint);
        return new S3Location(bucket, prefix, endpoint, region, pathStyle, encryption, kmsKey);
    }

    /** Returns the URL to which the SDK sends the requests. */
    URI url() {
        return S3EndpointProvider.defaultProvider()
                .resolveEndpoint(parameters -> parameters
                        .bucket(bucket)
                        .region(Region.of(region))
                        .endpoint(endpoint == null ? null : endpoint.toString())
                        .forcePathStyle(pathStyle))
                .join()
                .url();
    }

    private static boolean isPathStyle(@Nullable String addressing, String bucket, @Nullable URI endpoint) {
        if (addressing == null) {
            return endpoint != null;
        }
        if (addressing.equals("path")) {
            return true;
        }
        Check.argument(addressing.equals("virtual"), "the addressing of an S3 location is either path or virtual");
        // In these cases the SDK would silently use the path.
        Check.argument(
                bucket.matches("[a-z0-9][a-z0-9-]{1,61}[a-z0-9]"),
                "addressing=virtual needs a bucket name of 3 to 63 lowercase letters, digits and hyphens; remove it");
        Check.argument(
                endpoint == null || !endpoint.getHost().matches("[\\d.]+|\\[.*"),
                "addressing=virtual needs an endpoint with a host name instead of an IP address");
        return false;
    }

    private static void checkEncryption(@Nullable String encryption, @Nullable String kmsKey) {
        Check.argument(
                encryption == null
                        || Set.of("AES256", "aws:kms", "aws:kms:dsse").contains(encryption),
                "the parameter sse of an S3 location is AES256, aws:kms or aws:kms:dsse");
        if (kmsKey != null) {
            Check.argument(
                    encryption != null && encryption.startsWith("aws:kms"),
                    "the parameter sse-kms-key-id of an S3 location needs sse=aws:kms or sse=aws:kms:dsse");
            Check.argument(
                    kmsKey.matches("[\\w.:/-]{1,2048}"),
                    "the parameter sse-kms-key-id of the S3 location is malformed; use the id, ARN or alias of a key");
        }
    }

    private static Map<String, String> parameters(@Nullable String query) {
        Map<String, String> parameters = new HashMap<>();
        if (query == null) {
            return parameters;
        }
        for (String parameter : query.split("&", -1)) {
            String[] pair = parameter.split("=", 2);
            Check.argument(
                    pair.length == 2 && PARAMETERS.contains(pair[0]),
                    "parameter %d of the S3 location is not NAME=VALUE with one of the names %s; remove it,"
                            + " and put credentials into the file that client.archive.credentials-file names",
                    parameters.size() + 1,
                    String.join(", ", PARAMETERS));
            String earlier = parameters.put(pair[0], URLDecoder.decode(pair[1], StandardCharsets.UTF_8));
            Check.argument(earlier == null, "the S3 location has the parameter %s twice; remove one", pair[0]);
        }
        return parameters;
    }

    private static URI parseEndpoint(String text) {
        String problem = "the endpoint of the S3 location is malformed; use https://HOST[:PORT] or http://HOST[:PORT]";
        Check.argument(text.matches("https?://[\\w.:/\\[\\]-]+"), problem);
        try {
            URI endpoint = new URI(text.replaceAll("/+$", ""));
            Check.argument(endpoint.getHost() != null && endpoint.getPort() <= 0xffff, problem);
            return endpoint;
        } catch (URISyntaxException malformed) {
            throw new IllegalArgumentException(problem);
        }
    }

    /** Returns the canonical form. */
    @Override
    public String toString() {
        StringJoiner parameters = new StringJoiner("&");
        if (endpoint != null) {
            parameters.add("endpoint=" + endpoint);
        }
        if (endpoint == null || !region.equals(DEFAULT_REGION)) {
            parameters.add("region=" + region);
        }
        if (pathStyle != (endpoint != null)) {
            parameters.add("addressing=" + (pathStyle ? "path" : "virtual"));
        }
        if (encryption != null) {
            parameters.add("sse=" + encryption);
        }
        if (kmsKey != null) {
            parameters.add("sse-kms-key-id=" + kmsKey);
        }
        return ("s3://" + bucket + "/" + prefix).replaceAll("/$", "") + "?" + parameters;
    }
}
