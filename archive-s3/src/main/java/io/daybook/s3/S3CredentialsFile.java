package io.daybook.s3;

import io.daybook.base.config.TextEncodings;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;

/**
 * The profile {@code default}, or the only profile, of a file in the format of {@code ~/.aws/credentials}. Unlike the
 * parser of the SDK, this one never logs or reports any of the content.
 *
 * @param caBundle the file with additional CA certificates, if any
 */
record S3CredentialsFile(AwsCredentials keys, @Nullable Path caBundle) {
    private static final String DEFAULT_PROFILE = "default";

    static S3CredentialsFile read(Path file) throws IOException {
        Map<String, Map<String, String>> profiles = profiles(file);
        Map<String, String> profile =
                profiles.size() == 1 ? profiles.values().iterator().next() : profiles.get(DEFAULT_PROFILE);
        if (profile == null) {
            throw invalid(file, "it has no keys in the profile [default]");
        }
        if (profile.containsKey("role_arn") || profile.containsKey("credential_process")) {
            throw invalid(
                    file,
                    "it may only have keys; for a role or a process, name the file in AWS_SHARED_CREDENTIALS_FILE instead");
        }
        String id = value(file, profile, "aws_access_key_id");
        String secret = value(file, profile, "aws_secret_access_key");
        AwsCredentials keys = profile.getOrDefault("aws_session_token", "").isEmpty()
                ? AwsBasicCredentials.create(id, secret)
                : AwsSessionCredentials.create(id, secret, value(file, profile, "aws_session_token"));
        String bundle = profile.getOrDefault("ca_bundle", "");
        return new S3CredentialsFile(keys, bundle.isEmpty() ? null : file.resolveSibling(bundle));
    }

    private static Map<String, Map<String, String>> profiles(Path file) throws IOException {
        Map<String, Map<String, String>> profiles = new HashMap<>();
        String profile = DEFAULT_PROFILE;
        List<String> lines = TextEncodings.read(file).lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i).replaceFirst("(^|\\s)[#;].*", "").strip();
            String[] pair = line.split("\\s*=\\s*", 2);
            if (line.startsWith("[") && line.endsWith("]")) {
                profile = line.substring(1, line.length() - 1).strip();
            } else if (pair.length == 2) {
                profiles.computeIfAbsent(profile, name -> new HashMap<>())
                        .put(pair[0].toLowerCase(Locale.ROOT), pair[1]);
            } else if (!line.isEmpty()) {
                throw invalid(file, "line %d is neither [PROFILE] nor NAME = VALUE".formatted(i + 1));
            }
        }
        return profiles;
    }

    private static String value(Path file, Map<String, String> profile, String name) throws IOException {
        String value = profile.getOrDefault(name, "");
        if (!value.matches("[ -~]+") || value.matches("([\"']).*\\1")) {
            throw invalid(file, "it needs the line %s = VALUE, in ASCII and without quotes".formatted(name));
        }
        return value;
    }

    private static IOException invalid(Path file, String reason) {
        return new FileSystemException(file.toString(), null, reason);
    }
}
