package io.daybook.process;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Holds Secrets and ConfigMaps, and writes them to volumes in the layout of the kubelet. */
final class SecretVolumes {
    private static final int DEFAULT_MODE = 0644;

    private record Volume(Path directory, String source, JsonNode options) {}

    private final Map<String, Map<String, String>> sources = new HashMap<>();
    private final List<Volume> volumes = new ArrayList<>();

    /** Creates or replaces a Secret or ConfigMap, and updates the volumes that show it. */
    void put(String name, Map<String, String> files) throws IOException {
        sources.put(name, files);
        for (Volume volume : volumes) {
            if (volume.source().equals(name)) {
                write(volume);
            }
        }
    }

    /** Stores the files of a directory, as {@code kubectl create secret generic --from-file} does. */
    void put(String name, Path directory) throws IOException {
        Map<String, String> files = new HashMap<>();
        try (Stream<Path> entries = Files.list(directory)) {
            for (Path file : entries.toList()) {
                files.put(file.getFileName().toString(), Files.readString(file));
            }
        }
        put(name, files);
    }

    /** Fills {@code directory} for a volume, whose {@code secret} or {@code configMap} is {@code options}. */
    void project(Path directory, String source, JsonNode options) throws IOException {
        Volume volume = new Volume(directory, source, options);
        volumes.add(volume);
        write(volume);
    }

    /** Each file is a link through the link {@code ..data}, which is replaced atomically. */
    private void write(Volume volume) throws IOException {
        Map<String, String> source = sources.get(volume.source());
        if (source == null) {
            throw new AssertionError("a pod needs the Secret " + volume.source() + ", which does not exist");
        }
        Map<String, String> files = new LinkedHashMap<>(volume.options().has("items") ? Map.of() : source);
        for (JsonNode item : volume.options().path("items")) {
            files.put(item.get("path").asText(), source.get(item.get("key").asText()));
        }
        Set<PosixFilePermission> mode =
                permissions(volume.options().path("defaultMode").asInt(DEFAULT_MODE));
        Path version = Files.createTempDirectory(volume.directory(), "..version");
        for (Map.Entry<String, String> file : files.entrySet()) {
            Files.setPosixFilePermissions(Files.writeString(version.resolve(file.getKey()), file.getValue()), mode);
            Path link = volume.directory().resolve(file.getKey());
            if (!Files.exists(link, LinkOption.NOFOLLOW_LINKS)) {
                Files.createSymbolicLink(link, Path.of("..data", file.getKey()));
            }
        }
        Path next = Files.createSymbolicLink(volume.directory().resolve("..data_tmp"), version.getFileName());
        Files.move(next, volume.directory().resolve("..data"), StandardCopyOption.ATOMIC_MOVE);
    }

    private static Set<PosixFilePermission> permissions(int mode) {
        Set<PosixFilePermission> permissions = EnumSet.allOf(PosixFilePermission.class);
        permissions.removeIf(each -> (mode & (0400 >> each.ordinal())) == 0);
        return permissions;
    }
}
