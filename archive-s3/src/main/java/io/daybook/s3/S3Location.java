package io.daybook.s3;

import io.daybook.base.error.Check;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A parsed {@code s3://BUCKET/PREFIX?endpoint=URL&region=REGION}. Errors repeat no input, because it may be a secret.
 *
 * @param prefix empty, or ends with a slash
 * @param endpoint null for Amazon S3
 */
record S3Location(String bucket, String prefix, @Nullable URI endpoint, String region) {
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
                !parameters.isEmpty(),
                "the S3 location is incomplete; add ?region=REGION for Amazon S3, or ?endpoint=URL for another store");
        String region = parameters.getOrDefault("region", DEFAULT_REGION);
        Check.argument(
                region.matches("[a-zA-Z0-9-]+"),
                "the region of the S3 location is malformed; use a name such as eu-west-1");
        String endpoint = parameters.get("endpoint");
        return new S3Location(bucket, prefix, endpoint == null ? null : parseEndpoint(endpoint), region);
    }

    private static Map<String, String> parameters(@Nullable String query) {
        Map<String, String> parameters = new HashMap<>();
        if (query == null) {
            return parameters;
        }
        for (String parameter : query.split("&", -1)) {
            String[] pair = parameter.split("=", 2);
            Check.argument(
                    pair.length == 2 && Set.of("endpoint", "region").contains(pair[0]),
                    "parameter %d of the S3 location is neither endpoint=URL nor region=REGION; remove it,"
                            + " and put credentials into the file that client.archive.credentials-file names",
                    parameters.size() + 1);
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
        String path = ("s3://" + bucket + "/" + prefix).replaceAll("/$", "");
        if (endpoint == null) {
            return path + "?region=" + region;
        }
        return path + "?endpoint=" + endpoint + (region.equals(DEFAULT_REGION) ? "" : "&region=" + region);
    }
}
