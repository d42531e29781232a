package io.daybook.cli.connection;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.daybook.base.error.FileReason;
import io.daybook.base.file.Directories;
import io.daybook.base.tls.TlsSettings;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.tls.DevCertificates;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Lets other commands find the running {@code dev} cluster. The cluster writes {@code endpoints.json} into its data
 * directory. It also writes a pointer file, which holds the path of the data directory, into the user's runtime
 * directory.
 */
public final class DevDiscovery {

    /**
     * The fields of {@code endpoints.json} that commands need.
     *
     * @param certificates the directory of the cluster's certificates, or null if the cluster does not use TLS
     */
    public record Endpoints(
            String metadata, long pid, @Nullable Path certificates) {}

    private DevDiscovery() {}

    /** Returns the path of the pointer file. */
    public static Path file() {
        return runtimeDirectory().resolve("dev");
    }

    private static Path runtimeDirectory() {
        String runtime = Objects.requireNonNullElse(System.getenv("XDG_RUNTIME_DIR"), "");
        if (runtime.startsWith("/")) {
            return Path.of(runtime, "daybook");
        }
        // For a user without an account, which is common in containers, user.home is "?". That must not be used as a
        // relative path.
        String home = System.getProperty("user.home");
        return Path.of(
                home.startsWith("/") ? home : Objects.requireNonNullElse(System.getenv("HOME"), "/"), ".daybook");
    }

    /** Writes {@code endpoints.json} into {@code data}, and then the pointer file. */
    public static void write(
            Path data,
            String metadata,
            String http,
            String proxyAdmin,
            List<String> bookies,
            List<String> admins,
            @Nullable Path certificates)
            throws IOException {
        // Use the streaming API, as parse() does, so that jackson-databind need not be loaded.
        StringWriter text = new StringWriter();
        try (JsonGenerator json = new JsonFactory().createGenerator(text)) {
            json.writeStartObject();
            json.writeStringField("metadata", metadata);
            json.writeStringField("http", http);
            json.writeStringField("proxyAdmin", proxyAdmin);
            writeArray(json, "bookies", bookies);
            writeArray(json, "admin", admins);
            json.writeNumberField("pid", ProcessHandle.current().pid());
            if (certificates != null) {
                json.writeStringField(
                        "certificates", certificates.toAbsolutePath().toString());
            }
            json.writeEndObject();
        }
        replace(data.resolve("endpoints.json"), text + "\n");
        Path pointer = file();
        if (!Files.isDirectory(runtimeDirectory())) {
            Directories.create(
                    runtimeDirectory(),
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        }
        replace(pointer, data.toAbsolutePath() + "\n");
    }

    private static void writeArray(JsonGenerator json, String field, List<String> values) throws IOException {
        json.writeFieldName(field);
        json.writeArray(values.toArray(String[]::new), 0, values.size());
    }

    /** Removes the files that {@link #write} wrote. The pointer file is kept if another cluster has replaced it. */
    public static void remove(Path data) throws IOException {
        Path pointer = file();
        if (Files.exists(pointer)
                && Files.readString(pointer, StandardCharsets.UTF_8)
                        .strip()
                        .equals(data.toAbsolutePath().toString())) {
            Files.delete(pointer);
        }
        Files.deleteIfExists(data.resolve("endpoints.json"));
    }

    /** Returns the endpoints of the running {@code dev} cluster, or null if none is running. */
    public static @Nullable Endpoints running() {
        try {
            Path pointer = file();
            if (!Files.exists(pointer)) {
                return null;
            }
            Path endpoints = Path.of(
                            Files.readString(pointer, StandardCharsets.UTF_8).strip())
                    .resolve("endpoints.json");
            if (!Files.exists(endpoints)) {
                return null;
            }
            Endpoints found = parse(endpoints);
            return ProcessHandle.of(found.pid()).isPresent() ? found : null;
        } catch (InvalidPathException e) {
            throw unreadable("it does not contain a valid path", e);
        } catch (IOException e) {
            throw unreadable(
                    e instanceof JsonProcessingException ? "its endpoints.json is not valid JSON" : FileReason.of(e),
                    e);
        }
    }

    /**
     * Returns the administrator's TLS settings if {@code metadata} is the URI of the running {@code dev} cluster and
     * that cluster uses TLS. Otherwise returns {@link TlsSettings#OFF}.
     */
    static TlsSettings tls(String metadata) {
        Endpoints dev = running();
        return dev == null || dev.certificates() == null || !dev.metadata().equals(metadata)
                ? TlsSettings.OFF
                : DevCertificates.clientSettings(dev.certificates());
    }

    private static CommandFailure unreadable(String reason, Exception cause) {
        return new CommandFailure(
                ExitCode.FAILED,
                "cannot find the dev cluster through %s (%s); select the cluster with --metadata"
                        .formatted(file(), reason),
                cause);
    }

    private static Endpoints parse(Path file) throws IOException {
        String metadata = "";
        long pid = -1;
        Path certificates = null;
        try (JsonParser json = new JsonFactory().createParser(file.toFile())) {
            while (json.nextToken() != null) {
                if (json.currentToken() == JsonToken.VALUE_STRING && "metadata".equals(json.currentName())) {
                    metadata = json.getText();
                } else if (json.currentToken() == JsonToken.VALUE_STRING && "certificates".equals(json.currentName())) {
                    certificates = Path.of(json.getText());
                } else if (json.currentToken() == JsonToken.VALUE_NUMBER_INT && "pid".equals(json.currentName())) {
                    pid = json.getLongValue();
                }
            }
        }
        return new Endpoints(metadata, pid, certificates);
    }

    private static void replace(Path file, String text) throws IOException {
        Path next = file.resolveSibling(file.getFileName() + ".new");
        Files.writeString(next, text, StandardCharsets.UTF_8);
        Files.move(next, file, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
    }
}
